using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;

namespace Ordo.Fuzzer.Targets;

/// <summary>Sends frames to the handler of the peer port, and passes the handshake to the join logic.</summary>
/// <remarks>Each part of the input is one frame. The target repairs its length and checksum.</remarks>
internal sealed class PeerConnectionTarget : AsyncFuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds()
    {
        var identity = SampleCluster.CreateIdentity(2);
        var handshake = new Handshake(
            identity.Member,
            new MemberId(1),
            identity.DirectoryId,
            identity.Configuration,
            identity.Incarnations[0]
        );
        var learner = new MemberEntry(new MemberId(4), Guid.Empty, IsVoter: false, PeerAddress: "a:1");
        var message = FuzzInput.Write(writer => PeerFrameCodec.Write(writer, new MembershipReply(1, 2, null)));
        Handshake[] handshakes =
        [
            handshake,
            handshake with
            {
                SenderConfiguration = identity.Configuration!.WithMember(learner),
            },
            handshake with
            {
                SenderConfiguration = null,
                InitializationReport = new(
                    "settings",
                    AdminTokenHash: new string('a', 64),
                    SampleCluster.Proposal,
                    "refusal",
                    "wait"
                ),
                OfferedProposal = SampleCluster.Proposal,
            },
        ];
        return handshakes.Select(first => FuzzInput.Join(Encode(first), message, message));
    }

    protected override async Task<bool> ExecuteAsync(byte[] input)
    {
        var host = new Host();
        var handler = new PeerConnectionHandler(host, NullLogger<PeerConnectionHandler>.Instance, TimeProvider.System);
        var response = await MemoryConnection.ExchangeAsync(
            [.. FuzzInput.Split(input).SelectMany(Repair)],
            handler.OnConnectedAsync
        );

        Check(host.CarriesMessages == host.WasCloseReported, "Only the end of a link for messages must be reported.");
        if (host.HasReceivedHandshake)
        {
            Check(Decode(response) is not null, "A handshake was not answered with a handshake.");
        }

        return host.HasReceivedHandshake;
    }

    private static byte[] Repair(byte[] frame)
    {
        if (frame.Length >= PeerFrameCodec.HeaderBytes && FuzzInput.ShouldRepair(frame.AsSpan(sizeof(int))))
        {
            var payload = frame.AsSpan(PeerFrameCodec.HeaderBytes);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            FuzzInput.RepairChecksum(frame.AsSpan(sizeof(int)), Crc32C.Compute(payload));
        }

        return frame;
    }

    private static byte[] Encode(Handshake handshake) =>
        FuzzInput.Write(writer => HandshakeCodec.Write(writer, handshake));

    private static Handshake? Decode(byte[] frame)
    {
        var bytes = new ReadOnlySequence<byte>(frame);
        var status = PeerFrameCodec.TryRead(ref bytes, out var payload);
        Check(status == FrameReadStatus.Complete && bytes.IsEmpty, "The member did not write exactly one frame.");
        return HandshakeCodec.Read(payload).Handshake;
    }

    private sealed class Host : IPeerHost
    {
        private readonly JoinMachine _member = new(SampleCluster.Members, SampleCluster.CreateIdentity(1));

        public bool HasReceivedHandshake { get; private set; }

        public bool CarriesMessages { get; private set; }

        public bool WasCloseReported { get; private set; }

        public MemberMetrics Metrics => throw new NotSupportedException();

        public bool HasJoined => true;

        public MemberCertificates? Certificates => null;

        public bool RequiresTls => false;

        public Handshake CreateOutgoingHandshake(MemberId peer) => _member.CreateOutgoingHandshake(peer);

        public string? HandleHandshake(Handshake handshake)
        {
            HasReceivedHandshake = true;
            Check(Decode(Encode(handshake)) == handshake, "The handshake changed in a round trip.");

            var emptyDirectory = new DirectoryIdentity(
                new MemberId(1),
                _member.Identity.DirectoryId,
                Configuration: null
            );
            var newMember = new JoinMachine(SampleCluster.Members, emptyDirectory);
            if (handshake.OfferedProposal is { } proposal)
            {
                newMember.AcceptProposal(proposal);
            }

            newMember.HandleHandshake(handshake);
            SampleCluster.CheckUsable(newMember.Identity);

            _member.OnStorageOpened(_member.Identity);
            var rejection = _member.HandleHandshake(handshake);
            SampleCluster.CheckUsable(_member.Identity);
            CarriesMessages = rejection is null && !handshake.IsSnapshotTransfer;
            Check(
                rejection is not null || handshake.SenderConfiguration?.ClusterId == SampleCluster.Id,
                "A member of another cluster was accepted."
            );
            return rejection?.Reason;
        }

        public Task<SnapshotReply> HandleSnapshotRequestAsync(SnapshotRequest request) =>
            Task.FromResult<SnapshotReply>(new SnapshotUnavailable());

        public ValueTask HandleMessageAsync(MemberId from, PeerMessage message)
        {
            Check(CarriesMessages, "A message was delivered without an accepted handshake.");
            return ValueTask.CompletedTask;
        }

        public void OnInboundConnectionClosed(MemberId peer) => WasCloseReported = true;

        public void OnOutboundConnectionOpened(MemberId peer) => throw new NotSupportedException();
    }
}
