using System.Text;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// One member: a real <see cref="Raft.RaftMachine"/> with a model disk, a clock of its own and a state that is simply the
/// list of commands delivered.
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

    /// <summary>The batch whose flush is under way.</summary>
    public PersistBatch? FlushingBatch { get; set; }

    /// <summary>Parts of snapshots to be read or written.</summary>
    public Queue<Action> PendingSnapshotIoJobs { get; } = new();

    /// <summary>What has come of the leader's snapshot.</summary>
    public List<SnapshotPart> ReceivedSnapshotParts { get; } = [];

    /// <summary>The snapshots that came whole, and are being made durable.</summary>
    public Queue<InMemorySnapshot> PendingSnapshotInstalls { get; } = new();

    /// <summary>The snapshot that is open for others.</summary>
    public InMemorySnapshot? SnapshotOpenForSending { get; set; }

    /// <summary>The machine waits for its snapshot to be opened.</summary>
    public bool ShouldOpenSnapshot { get; set; }

    /// <summary>Who takes part, as far as the state covers it; null while nobody came or went.</summary>
    public Membership? AppliedMembership { get; private set; }

    /// <summary>The last entry that the state covers.</summary>
    public LogIndex AppliedIndex { get; private set; }

    /// <summary>All commands that the state covers, in order.</summary>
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

    /// <summary>Takes a part as a driver does, whatever the machine gives.</summary>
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
    /// The state as bytes. Both ends name the author, so that pieces of two members' snapshots never pass for one.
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
            "The snapshot is put together from two members' pieces."
        );
        _appliedCommands.Clear();
        _appliedCommands.AddRange(parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        AppliedMembership = ReadSnapshotMembership(snapshot);
        AppliedIndex = snapshot.Index;
    }

    /// <summary>Who took part at the end of a snapshot; null when nobody had come or gone.</summary>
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
