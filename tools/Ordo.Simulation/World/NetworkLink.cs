using System.Buffers;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;

namespace Ordo.Simulation;

/// <summary>
/// A one-way link between two members, modeled on <c>PeerLink</c> and <c>PeerConnectionHandler</c>. The source
/// connects, performs the handshake and sends messages, and reconnects when the connection closes. Messages pass
/// through the real codec.
/// </summary>
internal sealed class NetworkLink(SimulationWorld world, SimulatedNetwork network, MemberId from, MemberId to)
{
    private static readonly TimeSpan InitialRedialDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxRedialDelay = TimeSpan.FromMilliseconds(500);

    private readonly SeededRandom _random = world.CreateNamedRandom($"link {from} {to}");
    private readonly ByteWriter _frameWriter = new();
    private readonly List<Action> _bufferedDeliveries = [];
    private Connection? _connection;
    private bool _buffersMessagesWhileCut;

    /// <summary>The member that dials and sends.</summary>
    public MemberId SourceMemberId { get; } = from;

    /// <summary>The member that is dialed.</summary>
    public MemberId TargetMemberId { get; } = to;

    public bool IsCut { get; private set; }

    public long SentBytes { get; private set; }

    private sealed class Connection(MemberProcess dialer, MemberProcess acceptor)
    {
        public MemberProcess DialingProcess { get; } = dialer;

        public MemberProcess AcceptingProcess { get; } = acceptor;

        public SendBuffer? SendBuffer { get; set; }

        public bool IsClosed { get; set; }

        public Instant LatestScheduledArrivalAt { get; set; }
    }

    /// <summary>Blocks the link. Messages are dropped, or buffered until the link is healed.</summary>
    public void Cut(bool buffersMessages)
    {
        IsCut = true;
        _buffersMessagesWhileCut = buffersMessages;
    }

    /// <summary>Unblocks the link and delivers the buffered messages.</summary>
    public void Heal()
    {
        IsCut = false;
        foreach (var delivery in _bufferedDeliveries)
        {
            world.EventQueue.ScheduleAfter(PickDelay(), delivery);
        }

        _bufferedDeliveries.Clear();
    }

    /// <summary>Connects to the target, and retries with backoff until it succeeds.</summary>
    public void Dial(MemberProcess dialer) => Dial(dialer, InitialRedialDelay);

    /// <summary>Sends a probe on a connection of its own. The request and the reply can each be lost.</summary>
    public void Probe(MemberProcess sender, LifecycleEffect.ProbePeer probe) =>
        world.EventQueue.ScheduleAfter(PickDelay(), () =>
        {
            Handshake? reply = null;
            if (!IsCut && world.GetHost(TargetMemberId).Process is { CanHandshake: true } acceptor)
            {
                acceptor.HandleHandshake(RoundTripThroughCodec(probe.Request));
                reply = RoundTripThroughCodec(acceptor.CreateOutgoingHandshake(SourceMemberId));
            }

            var isReplyLost = network[TargetMemberId, SourceMemberId].IsCut;
            sender.ScheduleAction(PickDelay(), () => sender.OnProbeCompleted(probe, isReplyLost ? null : reply));
        });

    /// <summary>Sends a call of a snapshot transfer on a connection of its own, which sometimes breaks.</summary>
    public void Call(MemberProcess caller, SnapshotCall call)
    {
        Carry(call.Request, request =>
        {
            var sender = world.GetHost(TargetMemberId).Process;
            if (sender?.MemberIdWithGeneration != call.To || _random.NextBool(0.01))
            {
                Respond(new SnapshotUnavailable());
            }
            else
            {
                sender.PostInput(new SnapshotRequestInput(request, Respond));
            }
        });

        void Respond(SnapshotReply reply) =>
            network[TargetMemberId, SourceMemberId]
                .Carry(reply, read => caller.PostInput(new SnapshotReplyInput(call, read)));
    }

    /// <summary>
    /// Resets the connection, as a firewall might. Both ends notice, and messages in flight are lost.
    /// </summary>
    public void ResetConnection()
    {
        if (_connection is { } connection)
        {
            CloseConnection(connection);
            world.EventQueue.ScheduleAfter(PickDelay(), () => Redial(connection.DialingProcess, InitialRedialDelay));
            NotifyAcceptorOfDisconnect(connection);
        }
    }

    public void ResetConnectionUnlessAllowed(Func<MemberProcess, MemberProcess, bool> isAllowed)
    {
        if (_connection is { } connection && !isAllowed(connection.DialingProcess, connection.AcceptingProcess))
        {
            ResetConnection();
        }
    }

    /// <summary>
    /// Handles the exit of a process. The other end notices only if the operating system closes the connection and the
    /// link is not cut.
    /// </summary>
    public void OnProcessEnded(MemberProcess process, bool closesConnections)
    {
        if (
            _connection is not { } connection
            || (connection.DialingProcess != process && connection.AcceptingProcess != process)
        )
        {
            return;
        }

        if (connection.DialingProcess == process)
        {
            _connection = null; // Messages that were already sent may still arrive.
            if (closesConnections && !IsCut)
            {
                world.EventQueue.ScheduleAfter(PickDelay(), () => NotifyAcceptorOfDisconnect(connection));
            }
        }
        else if (closesConnections && network.CanCommunicate(SourceMemberId, TargetMemberId))
        {
            CloseConnection(connection);
            world.EventQueue.ScheduleAfter(PickDelay(), () => Redial(connection.DialingProcess, InitialRedialDelay));
        }
    }

    /// <summary>Sends one message, if there is a connection.</summary>
    /// <param name="to">
    /// The recipient. The message is dropped if the connected member has a different generation, which is the number
    /// that changes when a member's data directory is replaced.
    /// </param>
    public void Send(MemberProcess sender, MemberId to, PeerMessage message)
    {
        if (
            _connection is not { } connection
            || connection.DialingProcess != sender
            || connection.AcceptingProcess.MemberIdWithGeneration != to
        )
        {
            return;
        }

        var frame = Encode(message);
        world.Counters.PeerMessagesSent++;
        SentBytes += frame.Length;
        connection.SendBuffer ??= new SendBuffer(world, (sent, bytes) => Transmit(connection, sent, bytes));
        connection.SendBuffer.Send(message, frame);
    }

    private void Transmit(Connection connection, PeerMessage message, ReadOnlyMemory<byte> frame)
    {
        var profile = network.CurrentProfile;
        if (_random.NextBool(profile.LossChance))
        {
            world.Counters.PeerMessagesLost++;
            world.Observer.PeerMessageSent?.Invoke(this, message, null);
            return;
        }

        if (_random.NextBool(profile.DuplicateChance))
        {
            world.Counters.PeerMessagesDuplicated++;
            ScheduleDelivery(connection, message, frame, profile);
        }

        ScheduleDelivery(connection, message, frame, profile);
    }

    private void ScheduleDelivery(
        Connection connection,
        PeerMessage message,
        ReadOnlyMemory<byte> frame,
        NetworkProfile profile
    )
    {
        if (IsCut)
        {
            world.Counters.PeerMessagesLost += _buffersMessagesWhileCut ? 0 : 1;
            world.Observer.PeerMessageSent?.Invoke(this, message, null);
            if (_buffersMessagesWhileCut)
            {
                _bufferedDeliveries.Add(() => Deliver(connection, frame));
            }

            return;
        }

        var arrival = world.EventQueue.Now + profile.PickDelay(_random);
        if (profile.PreservesOrder && arrival < connection.LatestScheduledArrivalAt)
        {
            arrival = connection.LatestScheduledArrivalAt;
        }

        world.Counters.PeerMessagesReordered += arrival < connection.LatestScheduledArrivalAt ? 1 : 0;
        connection.LatestScheduledArrivalAt =
            arrival < connection.LatestScheduledArrivalAt ? connection.LatestScheduledArrivalAt : arrival;
        world.Observer.PeerMessageSent?.Invoke(this, message, arrival);
        world.EventQueue.ScheduleAt(arrival, () => Deliver(connection, frame));
    }

    private void Deliver(Connection connection, ReadOnlyMemory<byte> frame)
    {
        if (connection.IsClosed || connection.AcceptingProcess.HasEnded)
        {
            return;
        }

        if (IsCut)
        {
            if (_buffersMessagesWhileCut)
            {
                _bufferedDeliveries.Add(() => Deliver(connection, frame));
            }

            return;
        }

        if (Decode(frame) is not { } message)
        {
            return;
        }

        world.Trace.WriteLine($"M{TargetMemberId} <- M{SourceMemberId} {message}");
        connection.AcceptingProcess.PostInput(
            new PeerMessageInput(connection.DialingProcess.MemberIdWithGeneration, message)
        );
    }

    /// <summary>Carries one message of a snapshot transfer, unless the link is cut when it would arrive.</summary>
    private void Carry<T>(T message, Action<T> receive)
        where T : PeerMessage
    {
        var frame = Encode(message);
        var arrival = world.EventQueue.Now + PickDelay();
        world.Observer.PeerMessageSent?.Invoke(this, message, arrival);
        world.EventQueue.ScheduleAt(arrival, () =>
        {
            if (!IsCut)
            {
                world.Trace.WriteLine($"M{TargetMemberId} <- M{SourceMemberId} {message}");
                receive((T)Decode(frame)!);
            }
        });
    }

    private byte[] Encode(PeerMessage message)
    {
        _frameWriter.Clear();
        PeerFrameCodec.Write(_frameWriter, message);
        return _frameWriter.ToArray();
    }

    /// <summary>Decodes a frame or its start. Returns null if the start is not reported to the member.</summary>
    private PeerMessage? Decode(ReadOnlyMemory<byte> frame)
    {
        var received = new ReadOnlySequence<byte>(frame);
        return PeerFrameCodec.TryRead(ref received, out var payload) switch
        {
            FrameReadStatus.Incomplete => PeerFrameCodec.PeekPartialMessage(received),
            FrameReadStatus.Complete when received.IsEmpty && PeerMessageCodec.TryRead(payload) is { } message =>
                message,
            _ => throw new InvariantViolationException(
                "Codec",
                $"a message from {SourceMemberId} to {TargetMemberId} cannot be read"
            ),
        };
    }

    private void Dial(MemberProcess dialer, TimeSpan redialDelay)
    {
        world.EventQueue.ScheduleAfter(PickDelay() + PickDelay(), () =>
        {
            if (dialer.HasEnded || _connection is { IsClosed: false })
            {
                return;
            }

            if (
                network.CanCommunicate(SourceMemberId, TargetMemberId)
                && world.GetHost(TargetMemberId).Process is { CanHandshake: true } acceptor
                && TryHandshake(dialer, acceptor)
            )
            {
                _connection = new Connection(dialer, acceptor);
                world.Trace.WriteLine($"M{SourceMemberId} is connected to M{TargetMemberId}");
                ClusterObserver.CheckNeitherPeerIsRolledBack(dialer, acceptor);
                dialer.PostInput(new PeerConnectedInput(acceptor.MemberIdWithGeneration));
                return;
            }

            var nextDelay = redialDelay * 2 > MaxRedialDelay ? MaxRedialDelay : redialDelay * 2;
            world.EventQueue.ScheduleAfter(redialDelay, () => Redial(dialer, nextDelay));
        });
    }

    private void Redial(MemberProcess dialer, TimeSpan redialDelay)
    {
        if (!dialer.HasEnded && _connection is null or { IsClosed: true })
        {
            Dial(dialer, redialDelay);
        }
    }

    /// <summary>
    /// Exchanges encoded handshakes, and returns whether both sides accept them. A member rejects a data directory that
    /// does not belong to the cluster.
    /// </summary>
    private bool TryHandshake(MemberProcess dialer, MemberProcess acceptor)
    {
        var acceptorRejection = acceptor.HandleHandshake(
            RoundTripThroughCodec(dialer.CreateOutgoingHandshake(TargetMemberId))
        );
        var dialerRejection = dialer.HandleHandshake(
            RoundTripThroughCodec(acceptor.CreateOutgoingHandshake(SourceMemberId))
        );
        return acceptorRejection is null && dialerRejection is null && !dialer.HasEnded && !acceptor.HasEnded;
    }

    private Handshake RoundTripThroughCodec(Handshake handshake)
    {
        _frameWriter.Clear();
        HandshakeCodec.Write(_frameWriter, handshake);
        var received = new ReadOnlySequence<byte>(_frameWriter.ToArray());
        PeerFrameCodec.TryRead(ref received, out var payload);
        return HandshakeCodec.Read(payload).Handshake
            ?? throw new InvariantViolationException("Codec", $"the handshake of {handshake.From} cannot be read");
    }

    private void CloseConnection(Connection connection)
    {
        connection.IsClosed = true;
        _connection = null;
    }

    /// <summary>
    /// Notifies the accepting side that the connection has closed, unless a newer one has replaced it.
    /// </summary>
    private void NotifyAcceptorOfDisconnect(Connection connection)
    {
        if (!connection.AcceptingProcess.HasEnded && _connection is null)
        {
            connection.AcceptingProcess.PostInput(
                new PeerDisconnectedInput(connection.DialingProcess.MemberIdWithGeneration)
            );
        }
    }

    private TimeSpan PickDelay() => network.CurrentProfile.PickDelay(_random);
}
