using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Raft.Tests.SingleMember;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

public sealed class SnapshotFetcherTests
{
    private static readonly MemberId Self = new(1);
    private static readonly SnapshotManifest Manifest = new(10, 2, [new SnapshotFile(SnapshotFile.StateName, 8, 1)]);
    private static readonly SnapshotChunk Chunk = new(Manifest.StateFile, Offset: 0, Length: 4);
    private static readonly ChunkReply Data = new(Chunk, new byte[4]);
    private static readonly SnapshotReplyStoredInput Stored = new(Chunk, new(0, 8), IsRestart: false);

    private static readonly MemberOptions Options = new()
    {
        RaftOptions = new RaftDriver().Options,
        InitialConfiguration = ClusterConfiguration.CreateInitial(
            Guid.NewGuid(),
            new Dictionary<MemberId, Guid> { [Self] = Guid.NewGuid() }
        ),
    };

    private readonly SnapshotFetcher _fetcher = new(Options);
    private readonly List<MemberId> _senders = [new(2), new(3)];
    private SnapshotRange _needed = new(new LogIndex(5), new LogIndex(20), new Term(2));
    private Instant _now;

    [Fact]
    public void Next_request_waits_until_the_reply_has_arrived_and_is_stored()
    {
        var call = Fetch()!;
        Assert.Null(Fetch());
        Assert.True(IsAccepted(call, new ManifestReply(Manifest)));
        Assert.Null(Fetch(after: Options.SnapshotCallTimeout));

        _fetcher.OnStored(Stored);

        Assert.Equal(new ChunkRequest(Chunk), Fetch()!.Request);
        Assert.Equal(Stored.Progress, _fetcher.Progress);
    }

    [Fact]
    public void Sender_changes_after_four_failures()
    {
        List<int> asked = [];
        while (asked.Count < 9)
        {
            var call = Fetch(after: Options.ResendTimeout)!;
            asked.Add(call.To.Value);
            Assert.False(IsAccepted(call, new SnapshotUnavailable()));
            Assert.Null(Fetch());
        }

        Assert.Equal([2, 2, 2, 2, 3, 3, 3, 3, 2], asked);
    }

    [Fact]
    public void Sender_stays_while_chunks_arrive_between_its_failures()
    {
        for (var i = 0; i < 10; i++)
        {
            var call = RequestFirstChunk();
            Assert.Equal(_senders[0], call.To);
            Assert.True(IsAccepted(call, Data));
            _fetcher.OnStored(Stored);
            Assert.False(IsAccepted(Fetch()!, new SnapshotUnavailable()));
        }
    }

    [Fact]
    public void Sender_that_is_gone_is_replaced_at_once()
    {
        var stale = RequestFirstChunk();
        _senders.Remove(stale.To);

        var call = Fetch()!;

        Assert.Equal(_senders[0], call.To);
        Assert.IsType<ManifestRequest>(call.Request);
        Assert.False(IsAccepted(stale, Data));
    }

    [Fact]
    public void Late_reply_does_not_end_the_retry()
    {
        var stale = Fetch()!;
        var retry = Fetch(after: Options.SnapshotCallTimeout)!;

        Assert.False(IsAccepted(stale, new ManifestReply(Manifest)));
        Assert.True(IsAccepted(retry, new ManifestReply(Manifest)));
    }

    [Fact]
    public void Reply_is_ignored_once_no_snapshot_is_needed()
    {
        var call = RequestFirstChunk();

        _fetcher.Stop();

        Assert.False(IsAccepted(call, Data));
        Assert.Null(_fetcher.Progress);
    }

    [Theory]
    [InlineData(4, 2, false)]
    [InlineData(5, 2, true)]
    [InlineData(20, 3, true)]
    [InlineData(21, 2, false)]
    [InlineData(10, 1, false)]
    public void Manifest_must_be_in_the_requested_range(long index, long term, bool isAccepted) =>
        Assert.Equal(isAccepted, IsAccepted(Fetch()!, new ManifestReply(new(index, term, Manifest.Files))));

    [Fact]
    public void Chunk_must_be_the_requested_one() =>
        Assert.False(IsAccepted(RequestFirstChunk(), Data with { Chunk = Chunk with { Offset = 4 } }));

    [Fact]
    public void Snapshot_that_has_become_too_old_is_abandoned()
    {
        Assert.True(IsAccepted(RequestFirstChunk(), Data));
        _fetcher.OnStored(Stored);

        _needed = _needed with { MinIndex = new LogIndex(Manifest.LastIncludedIndex + 1) };

        Assert.Equal(new ManifestRequest(_needed), Fetch()!.Request);
    }

    [Theory]
    [InlineData(1_250_000, 0, 64 * 1024, 160 * 1024)]
    [InlineData(1_250_000, 100, 64 * 1024, 240 * 1024)]
    [InlineData(125_000_000, 100, SnapshotChunk.MaxLength, SnapshotChunk.MaxLength)]
    public void Chunks_are_large_only_on_a_fast_link(double bytesPerSecond, int roundTripMs, int minBytes, int maxBytes)
    {
        // The first call also waits for TCP, TLS and the handshake.
        var roundTrip = TimeSpan.FromMilliseconds(roundTripMs);
        var call = RequestFirstChunk(manifestCallTime: 4 * roundTrip);
        List<int> lengths = [];
        while (lengths.Count < 40)
        {
            var chunk = Assert.IsType<ChunkRequest>(call.Request).Chunk;
            lengths.Add(chunk.Length);
            _now += roundTrip + TimeSpan.FromSeconds(chunk.Length / bytesPerSecond);
            Assert.True(IsAccepted(call, Data with { Chunk = chunk }));
            _fetcher.OnStored(Stored with { MissingChunk = Chunk with { Length = SnapshotChunk.MaxLength } });
            call = Fetch()!;
        }

        Assert.All(lengths.Skip(20), length => Assert.InRange(length, minBytes, maxBytes));
    }

    private SnapshotCall RequestFirstChunk(TimeSpan manifestCallTime = default)
    {
        var call = Fetch(after: Options.ResendTimeout)!;
        _now += manifestCallTime;
        Assert.True(IsAccepted(call, new ManifestReply(Manifest)));
        _fetcher.OnStored(Stored);
        return Fetch()!;
    }

    private SnapshotCall? Fetch(TimeSpan after = default)
    {
        _now += after;
        var effects = new MemberEffects();
        _fetcher.Fetch(_needed, _senders, _now, effects);
        return effects.SnapshotCallToSend;
    }

    private bool IsAccepted(SnapshotCall call, SnapshotReply reply)
    {
        var effects = new MemberEffects();
        _fetcher.OnReply(call, reply, _now, effects);
        return effects.SnapshotReplyToStore is not null;
    }
}
