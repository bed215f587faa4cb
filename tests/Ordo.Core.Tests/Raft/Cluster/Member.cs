using System.Text;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// One member: a real <see cref="RaftMachine"/> with a model disk, a clock of its own and a state that is simply the
/// list of commands delivered.
/// </summary>
internal sealed class Member(RaftOptions options)
{
    private readonly List<string> _state = [];
    private RaftMachine? _machine;

    public MemberId Id => options.Self;

    public RaftOptions Options => options;

    public ModelDisk Disk { get; } = new();

    public bool IsUp => _machine is not null;

    public RaftMachine Machine => _machine ?? throw new InvalidOperationException($"Member {Id} is down.");

    public Instant Clock { get; set; }

    /// <summary>The batch whose flush is under way.</summary>
    public PersistBatch? Flushing { get; set; }

    /// <summary>Parts of snapshots to be read or written.</summary>
    public Queue<Action> SnapshotJobs { get; } = new();

    /// <summary>What has come of the leader's snapshot.</summary>
    public List<SnapshotPart> Parts { get; } = [];

    /// <summary>The snapshots that came whole, and are being made durable.</summary>
    public Queue<WholeSnapshot> Installing { get; } = new();

    /// <summary>The snapshot that is open for others.</summary>
    public WholeSnapshot? Open { get; set; }

    /// <summary>The machine waits for its snapshot to be opened.</summary>
    public bool WantsSnapshot { get; set; }

    /// <summary>Who takes part, as far as the state covers it; null while nobody came or went.</summary>
    public Membership? Members { get; private set; }

    /// <summary>The last entry that the state covers.</summary>
    public LogIndex Applied { get; private set; }

    /// <summary>All commands that the state covers, in order.</summary>
    public IReadOnlyList<string> State => _state;

    public void Start(ulong seed)
    {
        Flushing = null;
        SnapshotJobs.Clear();
        Parts.Clear();
        Installing.Clear();
        WantsSnapshot = false;
        Open = null;
        _state.Clear();
        Applied = default;
        Members = null;
        if (Disk.Snapshot is { } snapshot)
        {
            Restore(snapshot);
        }

        _machine = new RaftMachine(options, Disk.Recover(), seed, Clock);
    }

    public void Stop() => _machine = null;

    /// <summary>Takes a part as a driver does, whatever the machine gives.</summary>
    public void Take(SnapshotPart part)
    {
        if (part.Offset == 0)
        {
            Parts.Clear();
        }

        if (part.Total == 0 || part.Offset != (Parts.Count == 0 ? 0 : Parts[^1].End))
        {
            return;
        }

        Parts.Add(part);
        if (part.IsLast)
        {
            Installing.Enqueue(
                new WholeSnapshot(part.Index, part.Term, [.. Parts.SelectMany(each => each.Bytes.ToArray())])
            );
        }
    }

    public void Apply(Entry entry)
    {
        Assert.Equal(Applied + 1, entry.Index);
        Applied = entry.Index;
        if (entry.Kind == EntryKind.Command)
        {
            _state.Add(Encoding.UTF8.GetString(entry.Command.Span));
        }
        else if (entry.Kind == EntryKind.Members)
        {
            Members = Membership.Read(entry.Command.Span);
        }
    }

    /// <summary>
    /// The state as bytes. Both ends name the author, so that pieces of two members' snapshots never pass for one.
    /// </summary>
    public WholeSnapshot MakeSnapshot(Term term) =>
        new(
            Applied,
            term,
            Encoding.UTF8.GetBytes(
                string.Join(
                    '|',
                    [
                        $"{Id}",
                        string.Join(' ', _state),
                        .. Members is null ? Array.Empty<string>() : [Text(Members)],
                        $"{Id}",
                    ]
                )
            )
        );

    public void Restore(WholeSnapshot snapshot)
    {
        var parts = Encoding.UTF8.GetString(snapshot.Bytes).Split('|');
        Assert.True(
            parts.Length is 3 or 4 && parts[0] == parts[^1],
            "The snapshot is put together from two members' pieces."
        );
        _state.Clear();
        _state.AddRange(parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Members = MembersOf(snapshot);
        Applied = snapshot.Index;
    }

    /// <summary>Who took part at the end of a snapshot; null when nobody had come or gone.</summary>
    public static Membership? MembersOf(WholeSnapshot snapshot) =>
        Encoding.UTF8.GetString(snapshot.Bytes).Split('|') is [_, _, var text, _]
            ? Membership.Read(Convert.FromHexString(text))
            : null;

    private static string Text(Membership members)
    {
        var writer = new ByteWriter();
        members.Write(writer);
        return Convert.ToHexString(writer.WrittenMemory.Span);
    }
}
