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

    /// <summary>The pending disk operations. Each one reads or writes one part of a snapshot.</summary>
    public Queue<Action> PendingSnapshotIoJobs { get; } = new();

    /// <summary>The parts of the leader's snapshot that have arrived so far.</summary>
    public List<SnapshotPart> ReceivedSnapshotParts { get; } = [];

    /// <summary>The snapshots that have arrived completely but are not durable yet.</summary>
    public Queue<InMemorySnapshot> PendingSnapshotInstalls { get; } = new();

    public InMemorySnapshot? SnapshotOpenForSending { get; set; }

    /// <summary>
    /// Whether the Raft machine needs to send its snapshot to a follower and is waiting for the test to open the
    /// snapshot.
    /// </summary>
    public bool ShouldOpenSnapshot { get; set; }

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
        PendingSnapshotIoJobs.Clear();
        ReceivedSnapshotParts.Clear();
        PendingSnapshotInstalls.Clear();
        ShouldOpenSnapshot = false;
        SnapshotOpenForSending = null;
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

    /// <summary>Stores a snapshot part. Offset 0 restarts the transfer, and out-of-order parts are ignored.</summary>
    public void ReceiveSnapshotPart(SnapshotPart part)
    {
        if (part.Offset == 0)
        {
            ReceivedSnapshotParts.Clear();
        }

        if (
            part.TotalBytes == 0
            || part.Offset != (ReceivedSnapshotParts.Count == 0 ? 0 : ReceivedSnapshotParts[^1].EndOffset)
        )
        {
            return;
        }

        ReceivedSnapshotParts.Add(part);
        if (part.IsLast)
        {
            PendingSnapshotInstalls.Enqueue(
                new InMemorySnapshot(
                    part.Index,
                    part.Term,
                    [.. ReceivedSnapshotParts.SelectMany(received => received.Bytes.ToArray())]
                )
            );
        }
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

    /// <summary>
    /// Serializes the state. The bytes start and end with the member ID, so that a mix of chunks from two members'
    /// snapshots is detected.
    /// </summary>
    public InMemorySnapshot CreateSnapshot(Term term) =>
        new(
            AppliedIndex,
            term,
            Encoding.UTF8.GetBytes(
                string.Join(
                    '|',
                    [
                        $"{Id}",
                        string.Join(' ', _appliedCommands),
                        .. AppliedMembership is null
                            ? Array.Empty<string>()
                            : [EncodeMembershipAsHex(AppliedMembership)],
                        $"{Id}",
                    ]
                )
            )
        );

    public void RestoreSnapshot(InMemorySnapshot snapshot)
    {
        var parts = Encoding.UTF8.GetString(snapshot.Bytes).Split('|');
        Assert.True(
            parts.Length is 3 or 4 && parts[0] == parts[^1],
            "The snapshot combines chunks from two different members."
        );
        _appliedCommands.Clear();
        _appliedCommands.AddRange(parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        AppliedMembership = ReadSnapshotMembership(snapshot);
        AppliedIndex = snapshot.Index;
    }

    /// <summary>Returns the membership in a snapshot, or null if the snapshot covers no membership change.</summary>
    public static Membership? ReadSnapshotMembership(InMemorySnapshot snapshot) =>
        Encoding.UTF8.GetString(snapshot.Bytes).Split('|') is [_, _, var text, _]
            ? Membership.Read(Convert.FromHexString(text))
            : null;

    private static string EncodeMembershipAsHex(Membership membership)
    {
        var writer = new ByteWriter();
        membership.Write(writer);
        return Convert.ToHexString(writer.WrittenMemory.Span);
    }
}
