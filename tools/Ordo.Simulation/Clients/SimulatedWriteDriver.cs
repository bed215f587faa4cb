using Grpc.Core;
using Ordo.Client;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Primitives;
using Ordo.Protocol;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Runs the real client's <see cref="WriteMachine{TConnection}"/> over simulated connections, as
/// <see cref="WriteInvoker"/> does over gRPC. It makes no decision about a write.
/// </summary>
/// <remarks>Cancellation, tokens, TLS errors and the move to the leader are left to the client's own tests.</remarks>
internal sealed class SimulatedWriteDriver(SimulationWorld world, SeededRandom random, Func<SimulatedHost> pickHost)
{
    /// <summary>How often a connection breaks just before a reply would have arrived.</summary>
    private const double LostReplyChance = 0.02;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(3);

    private readonly WriteMachine<Connection> _machine = new(
        new WriteSettings(StallTimeout, new RetryPolicy(new Random(random.Next(int.MaxValue))), CreateNonce: () =>
            random.NextUInt64() >> 1
        )
    );

    private readonly Batcher _batcher = new(useSessions: true);
    private readonly Instant _startedAt = world.EventQueue.Now;
    private readonly List<SimulatedWrite> _writes = [];
    private readonly List<WriteCall<Connection>> _calls = [];
    private Connection? _connection;

    /// <summary>The identity of the open stream, or null. Replies for an earlier stream are dropped.</summary>
    private object? _stream;
    private bool _isTickScheduled;

    public ulong SessionId => _machine.SessionId;

    private TimeSpan Now => world.EventQueue.Now - _startedAt;

    /// <summary>Starts a write. The writes of one moment are sent together, so that they can be merged.</summary>
    public void Submit(SimulatedWrite write)
    {
        _writes.Add(write);
        if (_batcher.Add(write, Now) is { } batch)
        {
            _machine.Submit(batch, Now);
        }

        world.EventQueue.ScheduleAfter(TimeSpan.Zero, Run);
    }

    /// <summary>Stops an idle client without acknowledging its responses or deleting its session.</summary>
    public void Kill() => _machine.Close();

    /// <summary>Carries out the machine's effects, and sends what it has ready.</summary>
    private void Run()
    {
        var effects = _machine.TakeEffects(new());
        if (effects.FailedConnections.Any(failed => failed.Connection == _connection))
        {
            EndAttempts(new MemberCallException(StatusCode.Unavailable, "Closed."), next: null);
        }

        if (effects.SilentConnections.Contains(_connection!))
        {
            AskAboutSilentMember(_connection!);
        }

        if (effects.Acknowledgment is { } acknowledgment && _connection is not null)
        {
            var command = new AcknowledgeResponsesCommand(acknowledgment.Id, acknowledgment.LowestPending);
            new CommandAttempt(world, _connection.Host, command, null, (_, _, _) => { }).Start(MemberTimeout);
        }

        foreach (var write in effects.EndedCallers)
        {
            _writes.Remove((SimulatedWrite)write);
            write.Resume();
        }

        Send();
        if (!_isTickScheduled && (_machine.IsBusy || _machine.AcknowledgeAt is not null))
        {
            _isTickScheduled = true;
            world.EventQueue.ScheduleAfter(WriteMachine<Connection>.TickInterval, Tick);
        }
    }

    private void Tick()
    {
        _isTickScheduled = false;
        if (_connection is { Process.HasEnded: true })
        {
            BreakConnection();
        }

        _machine.Tick(Now, "Simulated.");
        Run();
    }

    private void Send()
    {
        if (
            _connection is null
            && _machine.IsBusy
            && pickHost() is { ProcessWithStartedMember.CanHandshake: true } host
        )
        {
            _connection = new Connection(host, host.ProcessWithStartedMember);
        }

        if (_connection is null)
        {
            return; // The next tick tries another member.
        }

        while (_machine.TakeCall(_connection, Now) is { } call)
        {
            SendCall(call);
        }

        if (_stream is null && _machine.NeedsStream)
        {
            _stream = new object();
            _machine.OnStreamOpened(_connection);
        }

        while (_machine.TakeFrame(Now)?.Message is { } frame)
        {
            foreach (var item in frame.Items)
            {
                SendItem(
                    item,
                    new SessionRequestId(frame.SessionId, item.RequestNumber, frame.LowestPending, item.Nonce)
                );
            }
        }
    }

    private void SendItem(RequestItem item, SessionRequestId id)
    {
        var stream = _stream;
        world.Counters.MergedKeyedRequests += item.NextGroup?.Requests is [{ HasDate: false }, ..] ? 1 : 0;
        world.Counters.MergedDocumentRequests += item.NextGroup?.Requests is [{ HasDate: true }, ..] ? 1 : 0;
        SendCommand(
            ProtocolTranslator.ToCommand(item),
            id,
            isAwaited: () => _stream == stream,
            (outcome, result) =>
            {
                var reply = ProtocolTranslator.ToReply(outcome, result);
                reply.RequestNumber = id.RequestNumber;
                _machine.OnReplyFrame(new() { Items = { reply } }, hasClientMoved: false, Now);
            }
        );
    }

    private void SendCall(WriteCall<Connection> call)
    {
        _calls.Add(call);
        var command = _writes.Find(write => write.Batch == call.Batch)?.Command ?? new CreateSessionCommand();
        SessionRequestId? id = call.Session is { } session
            ? new(session.SessionId, session.RequestNumber, session.LowestPending, session.Nonce)
            : null;
        SendCommand(
            command,
            id,
            isAwaited: () => _calls.Contains(call),
            (outcome, result) =>
            {
                _calls.Remove(call);
                if (ProtocolTranslator.ToReply(outcome, result).Problem is { } problem)
                {
                    _machine.OnCallFailed(call, new MemberCallException(problem.ToRpcException()), Now);
                }
                else
                {
                    var sessionId = (result.Payload as OpenedSession)?.SessionId ?? 0;
                    _machine.OnCallSucceeded(call, new CreateSessionResponse { Id = sessionId }, Now);
                }
            }
        );
        world.EventQueue.ScheduleAfter(call.Timeout, () =>
        {
            if (_calls.Remove(call))
            {
                _machine.OnCallFailed(call, new MemberCallException(StatusCode.DeadlineExceeded, "Timed out."), Now);
                Run();
            }
        });
    }

    private void SendCommand(
        Command command,
        SessionRequestId? id,
        Func<bool> isAwaited,
        Action<AttemptOutcome, CommandResult> onReply
    )
    {
        var connection = _connection!;
        var senders = _writes.FindAll(write =>
            write.Batch is { Outcome.IsAwaitingReply: true } batch && batch.RequestNumber == id?.RequestNumber
        );
        senders.ForEach(write => write.RecordAttempt(id!.Value, write.Batch!.IndexOf(write)));
        new CommandAttempt(world, connection.Host, command, id, OnCompleted).Start(MemberTimeout);

        void OnCompleted(CommandAttempt attempt, AttemptOutcome outcome, CommandResult result)
        {
            // The attempt also ends with an unknown outcome if a frozen member has said nothing at all.
            if (!isAwaited() || (outcome == AttemptOutcome.Unknown && connection.Process.IsPaused))
            {
                return;
            }

            if (connection.Process.HasEnded || random.NextBool(LostReplyChance))
            {
                BreakConnection();
            }
            else
            {
                if (
                    outcome == AttemptOutcome.Completed
                    && id is not null
                    && senders.Exists(write => write.Batch is not null)
                )
                {
                    CheckResponse(id.Value, result);
                }

                onReply(outcome, result);
            }

            Run();
        }
    }

    /// <summary>Checks the cluster's response to a request that the client still needs.</summary>
    private void CheckResponse(SessionRequestId id, in CommandResult result)
    {
        var checker = world.Checkers.ExactlyOnceChecker;
        if (result.Status == CommandStatus.SessionNotFound)
        {
            world.Counters.RequestsInEvictedSessions++;
            world.Counters.ExecutedRequestsRetriedAfterEviction += checker.FindExecution(id) is null ? 0 : 1;
        }
        else if (result.ExceedsResponseQuota)
        {
            world.Counters.RequestsThrottled++;
        }
        else if (!result.ExceedsBudget)
        {
            checker.CheckResponse(id, result);
        }
    }

    private void AskAboutSilentMember(Connection silent)
    {
        var silentId = silent.Host.MemberId.Value;
        foreach (var host in world.Hosts.Where(host => host != silent.Host))
        {
            if (
                host.ProcessWithStartedMember is { CanHandshake: true } process
                && SilentMemberRule.HasClusterLeft((uint)silentId, ProtocolTranslator.ToStatus(process, silentId))
            )
            {
                world.Counters.SilentMembersLeft++;
                EndAttempts(MemberCallException.Interruption(), next: new Connection(host, process));
                return;
            }
        }
    }

    private void BreakConnection() =>
        EndAttempts(new MemberCallException(StatusCode.Unavailable, "Reset."), next: null);

    /// <summary>Replaces the connection. Its requests may still be executed, but their replies are dropped.</summary>
    private void EndAttempts(MemberCallException failure, Connection? next)
    {
        if (_stream is not null)
        {
            _stream = null;
            _machine.OnStreamClosed(_connection!, failure);
        }

        _calls.ForEach(call => _machine.OnCallFailed(call, failure, Now));
        _calls.Clear();
        _connection = next;
        world.EventQueue.ScheduleAfter(TimeSpan.Zero, Run);
    }

    private sealed class Connection(SimulatedHost host, MemberProcess process)
    {
        public SimulatedHost Host => host;

        public MemberProcess Process => process;
    }
}
