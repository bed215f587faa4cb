using System.Buffers;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication.Tests.Wire;

public sealed class PeerMessageCodecTests
{
    private static readonly Term SampleTerm = new(7);
    private static readonly SnapshotFile SampleFile = new(SnapshotFile.StateName, 1L << 33, new UInt128(1, 2));

    public static TheoryData<PeerMessage> SampleMessages() =>
        [
            new PreVoteRequest(SampleTerm, new LogIndex(9), new Term(6)),
            new PreVoteReply(SampleTerm, Granted: true),
            new VoteRequest(SampleTerm, new LogIndex(long.MaxValue), new Term(6), IsLeadershipTransfer: true),
            new VoteReply(SampleTerm, Granted: false),
            new AppendAccepted(SampleTerm, new LogIndex(300)),
            new AppendRejected(SampleTerm, new LogIndex(300), new LogIndex(2), new Term(1)),
            new Heartbeat(SampleTerm, new LogIndex(128), 5),
            new HeartbeatReply(SampleTerm, 5, new LogIndex(128), new LogIndex(127)),
            new CommitNotice(SampleTerm, new LogIndex(1)),
            new ReadIndexRequest(SampleTerm, 77),
            new ReadIndexReply(SampleTerm, 77, new LogIndex(4)),
            new LogCompacted(SampleTerm, new LogIndex(4), new LogIndex(9)),
            new ManifestRequest(new SnapshotRange(new LogIndex(4), new LogIndex(long.MaxValue), SampleTerm)),
            new ChunkRequest(new SnapshotChunk(SampleFile, 1L << 32, SnapshotChunk.MaxLength)),
            new SnapshotUnavailable(),
            new TimeoutNow(SampleTerm),
            new ForwardRejected(3, Attempt: 7, 14, HasMissingCommands: true, Reason: null),
            new ForwardRejected(3, Attempt: 7, 14, HasMissingCommands: false, Reason: "The disk is full."),
            new MemberStatus(
                ConsensusRole.Leader,
                new LogIndex(5),
                new ClusterTimeReport(1_790_812_800_000, IsConfirmedByLeader: true),
                new IncarnationRecord(1UL << 40, 9),
                new StateHash(ulong.MaxValue, 1),
                FlushTime: TimeSpan.FromMicroseconds(1234)
            )
            {
                StoredIndex = new LogIndex(3),
                MaxDiskBudgetBytes = 6,
                IsAwaitingRepair = true,
                Term = new Term(4),
                SnapshotTransfer = new SnapshotTransferProgress(1, 2),
                Host = new HostStatus(FreeDiskBytes: 0, BackupConfirmedAt: 7, CertificateExpiresAt: 8),
            },
            new ForwardedMembershipRequest(
                7,
                new Principal(PrincipalKind.Token, 12),
                new MembershipRequest(MembershipRequestKind.AddLearner, 3, "host:7412")
            ),
            new MembershipReply(7, 3, Failure: null),
            new MembershipReply(7, 0, new Failure(FailureKind.Unavailable, "No leader is ready.")),
        ];

    [Theory]
    [MemberData(nameof(SampleMessages))]
    public void Message_round_trips(PeerMessage message) => Assert.Equal(message, RoundTrip(message));

    [Fact]
    public void Entries_round_trip_with_their_indexes()
    {
        RaftEntry[] entries =
        [
            new(new LogIndex(11), new Term(2), EntryKind.Command, new byte[] { 1, 2, 3 }),
            new(new LogIndex(12), new Term(7), EntryKind.NoOp, default),
        ];
        var request = new AppendRequest(SampleTerm, new LogIndex(10), new Term(2), new LogIndex(9), entries);
        var decoded = Assert.IsType<AppendRequest>(RoundTrip(request));
        Assert.Equal(
            (request.PrevLogIndex, request.PrevLogTerm, request.LeaderCommit),
            (decoded.PrevLogIndex, decoded.PrevLogTerm, decoded.LeaderCommit)
        );
        Assert.Equal(entries.Select(ToComparable), decoded.Entries.ToArray().Select(ToComparable));

        static (LogIndex, Term, EntryKind, string) ToComparable(RaftEntry entry) =>
            (entry.Index, entry.Term, entry.Kind, Convert.ToHexString(entry.Command.Span));
    }

    [Fact]
    public void Forwarded_commands_and_snapshot_chunks_round_trip()
    {
        var forwarded = Assert.IsType<ForwardedCommands>(
            RoundTrip(new ForwardedCommands(2, Attempt: 7, 5, [new byte[] { 9 }, Array.Empty<byte>()]))
        );
        Assert.Equal((2UL, 5UL, 2), (forwarded.Incarnation, forwarded.FirstCommandNumber, forwarded.Commands.Count));
        Assert.Equal([9], forwarded.Commands[0].ToArray());
        var chunk = new SnapshotChunk(SampleFile, Offset: 2, Length: 3);
        var reply = Assert.IsType<ChunkReply>(RoundTrip(new ChunkReply(chunk, new byte[] { 1, 2, 3 })));
        Assert.Equal([1, 2, 3], reply.Bytes.ToArray());
        Assert.Equal(chunk, reply.Chunk);
    }

    [Fact]
    public void Manifest_round_trips()
    {
        var manifest = new SnapshotManifest(9, 2, [SampleFile, new SnapshotFile("table", 1, UInt128.MaxValue)]);

        var decoded = Assert.IsType<ManifestReply>(RoundTrip(new ManifestReply(manifest))).Manifest;

        Assert.Equal(manifest.Files, decoded.Files);
        Assert.Equal(manifest, decoded with { Files = manifest.Files });
    }

    [Fact]
    public void Impossible_manifests_and_chunks_are_rejected()
    {
        PeerMessage[] messages =
        [
            new ManifestReply(new SnapshotManifest(9, 2, [SampleFile with { Name = "table" }])),
            new ManifestReply(new SnapshotManifest(9, 2, [SampleFile with { SizeBytes = 0 }])),
            new ManifestReply(new SnapshotManifest(9, 2, [SampleFile with { SizeBytes = long.MaxValue }])),
            new ChunkRequest(new SnapshotChunk(SampleFile, -1, 1)),
            new ChunkRequest(new SnapshotChunk(SampleFile, SampleFile.SizeBytes - 1, 2)),
            new ChunkRequest(new SnapshotChunk(SampleFile, 0, SnapshotChunk.MaxLength + 1)),
            new ChunkReply(new SnapshotChunk(SampleFile, 0, 2), new byte[1]),
            new ChunkReply(new SnapshotChunk(SampleFile, 0, 2), new byte[3]),
        ];

        Assert.All(messages, message => Assert.Null(RoundTrip(message)));
    }

    [Fact]
    public void Decoders_do_not_throw_on_random_or_corrupt_bytes()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        var samples = SampleMessages().Select(row => Encode(row.Data)).ToList();
        for (var run = 0; run < 20_000; run++)
        {
            var bytes = random.NextBool(0.5)
                ? CreateRandomBytes(random)
                : CreateCorruptCopy(random, samples[random.Next(samples.Count)]);
            _ = PeerMessageCodec.TryRead(bytes);
            _ = HandshakeCodec.Read(bytes);
            _ = LogRecord.TryRead(bytes);
            _ = ClusterConfigurationCodec.TryReadDirectoryIdentity(bytes);
        }
    }

    [Fact]
    public void Frame_is_accepted_only_when_complete_and_its_checksum_matches()
    {
        var writer = new ByteWriter();
        PeerFrameCodec.Write(writer, new CommitNotice(SampleTerm, new LogIndex(5)));
        var frame = writer.ToArray();
        for (var length = 0; length < frame.Length; length++)
        {
            var prefix = new ReadOnlySequence<byte>(frame.AsMemory(0, length));
            Assert.Equal(FrameReadStatus.Incomplete, PeerFrameCodec.TryRead(ref prefix, out _));
        }

        for (var offset = 0; offset < frame.Length; offset++)
        {
            var flipped = frame.ToArray();
            flipped[offset] ^= 1;
            var received = new ReadOnlySequence<byte>(flipped);
            Assert.NotEqual(FrameReadStatus.Complete, PeerFrameCodec.TryRead(ref received, out _));
        }
    }

    [Fact]
    public void Handshake_with_another_protocol_version_is_rejected()
    {
        var writer = new ByteWriter();
        HandshakeCodec.Write(
            writer,
            new Handshake(new MemberId(1), new MemberId(2), Guid.NewGuid(), SenderConfiguration: null)
        );
        var payload = writer.ToArray()[PeerFrameCodec.HeaderBytes..];
        Assert.Null(HandshakeCodec.Read(payload).Rejection);
        payload[4] = 99;
        Assert.Contains("version 99", HandshakeCodec.Read(payload).Rejection, StringComparison.Ordinal);
    }

    private static byte[] CreateRandomBytes(SeededRandom random)
    {
        var bytes = new byte[random.Next(200)];
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = (byte)random.NextUInt64();
        }

        if (bytes.Length > 0 && random.NextBool(0.7))
        {
            bytes[0] = (byte)random.Next(56);
        }

        return bytes;
    }

    private static byte[] CreateCorruptCopy(SeededRandom random, byte[] sample)
    {
        var bytes = sample.AsSpan(0, 1 + random.Next(sample.Length)).ToArray();
        bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
        return bytes;
    }

    private static byte[] Encode(PeerMessage message)
    {
        var writer = new ByteWriter();
        PeerMessageCodec.Write(writer, message);
        return writer.ToArray();
    }

    private static PeerMessage? RoundTrip(PeerMessage message) => PeerMessageCodec.TryRead(Encode(message));
}
