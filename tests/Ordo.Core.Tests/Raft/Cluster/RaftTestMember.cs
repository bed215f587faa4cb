using System.Text;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// Runs a real <see cref="Raft.RaftMachine"/> with a fake disk and its own clock. The member's state is the list of
/// commands that it has applied.
/// </summary>
internal sealed class RaftTestMember(RaftOptions options)
{
    private readonly List<string> _appliedCommands = [];
    private RaftMachine? _raftMachine;

    public MemberId Id => options.Self;

    public RaftOptions Options => options;

    public FakeRaftDisk Disk { get; } = new();

    public bool IsUp => _raftMachine is not null;

    public RaftMachine RaftMachine => _raftMachine ?? throw new InvalidOperationException($"Member {Id} is down.");

    public Instant Now { get; set; }

    /// <summary>The batch that is being flushed, or null if the disk is idle.</summary>
    public PersistBatch? FlushingBatch { get; set; }

    /// <summary>The reads of old entries that the disk has not completed yet.</summary>
    public Queue<EntriesToRead> PendingReads { get; } = new();

    /// <summary>A snapshot that has been fetched but is not durable yet.</summary>
    public InMemorySnapshot? FetchedSnapshot { get; set; }

    /// <summary>The last applied membership, or null if no change has been applied.</summary>
    public Membership? AppliedMembership { get; private set; }

    /// <summary>
    /// The index of the last entry that the member has applied, either directly or by loading a snapshot.
    /// </summary>
    public LogIndex AppliedIndex { get; private set; }

    /// <summary>All commands that the member has applied or loaded from a snapshot, in order.</summary>
    public IReadOnlyList<string> AppliedCommands => _appliedCommands;

    public void StartFromDisk(ulong seed)
    {
        FlushingBatch = null;
        PendingReads.Clear();
        FetchedSnapshot = null;
        _appliedCommands.Clear();
        AppliedIndex = default;
        AppliedMembership = null;
        if (Disk.Snapshot is { } snapshot)
        {
            RestoreSnapshot(snapshot);
        }

        _raftMachine = new RaftMachine(options, Disk.Recover(), seed, Now);
    }

    public void Stop() => _raftMachine = null;

    /// <summary>Fetches the sender's snapshot if it is one that the Raft machine needs.</summary>
    public bool TryFetchSnapshot(RaftTestMember sender)
    {
        var index = sender.Disk.SnapshotIndex;
        if (RaftMachine.NeededSnapshot is not var (min, max) || index < min || index > max)
        {
            return false;
        }

        FetchedSnapshot = sender.Disk.Snapshot;
        return true;
    }

    public void ApplyEntry(RaftEntry entry)
    {
        Assert.Equal(AppliedIndex + 1, entry.Index);
        AppliedIndex = entry.Index;
        if (entry.Kind == EntryKind.Command)
        {
            _appliedCommands.Add(Encoding.UTF8.GetString(entry.Command.Span));
        }
        else if (entry.Kind == EntryKind.ConfigurationChange)
        {
            AppliedMembership = Membership.Read(entry.Command.Span);
        }
    }

    public InMemorySnapshot CreateSnapshot(Term term) =>
        new(AppliedIndex, term, [.. _appliedCommands], AppliedMembership);

    public void RestoreSnapshot(InMemorySnapshot snapshot)
    {
        _appliedCommands.Clear();
        _appliedCommands.AddRange(snapshot.Commands);
        AppliedMembership = snapshot.Membership;
        AppliedIndex = snapshot.Index;
    }
}
