using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Stands before one member where the leader of a cluster stands, and has etcd order: pure, and driven by calls.
/// </summary>
/// <remarks>
/// <para>The member is a learner and forwards its commands. A batch of them is one key of etcd; the order of all
/// batches is that of their create revisions. They come back to every member as entries of a log that is committed
/// already.</para>
/// <para>The term of an entry says where it stands in etcd: the create revision of its batch, and its place in there.
/// So a snapshot names the key at which it ends, and the log's own checks find an etcd that tells another story.</para>
/// </remarks>
internal sealed class EtcdLeader
{
    /// <summary>Where a restored state stands: no key of etcd has this revision.</summary>
    public const long Restored = 1;

    private const int PlaceBits = 16;
    private const int MostAhead = 1 << 16; // Entries that the member has not taken yet: some megabytes.
    private const int MostRanges = 100; // etcd takes 128 operations in a transaction by default.
    private static readonly Term Reign = new(1); // It never ends.

    private readonly MemberId _self;
    private readonly ulong _boot;
    private readonly Queue<ReadOnlyMemory<byte>> _waiting = new();
    private readonly Gathering _gathering = new();
    private readonly List<long> _reads = [];
    private readonly List<(long Revision, long Ticket)> _confirmed = [];
    private readonly Queue<(LogIndex Last, long Revision)> _behindSnapshot = new();
    private readonly Dictionary<MemberId, BatchName> _reached = []; // Up to these, the batches of each member bring nothing new.
    private readonly List<ReadOnlyMemory<byte>> _commands = [];
    private LogIndex _index;
    private LogIndex _accepted;
    private Term _at;
    private long _delivered;
    private bool _hasInstalled; // The newest that the member has came with another one's snapshot.

    private ulong _next = 1; // The number of the command that the member is to forward next.
    private ulong _back = 1; // The commands before this one are in batches that have come back.
    private bool _isStoring;
    private string? _underWay; // The batch that has left, and has not come back.

    /// <summary>Begins behind the snapshot that a member has found in its directory.</summary>
    public EtcdLeader(MemberId self, Recovered recovered)
    {
        (_self, _boot) = (self, recovered.Start.Boot);
        BeginBehind(recovered.Order.SnapshotIndex, recovered.Order.SnapshotTerm);
        foreach (var member in Enumerable.Range(1, MemberId.Max).Select(number => new MemberId(number)))
        {
            if (recovered.State.LastApplied(member) is (var boot, > 0 and var number))
            {
                _reached[member] = new BatchName(member, boot, number);
            }
        }
    }

    /// <summary>What the member is to hear; whoever sends it empties the list.</summary>
    public List<PeerMessage> Messages { get; } = [];

    /// <summary>
    /// The create revision of the newest batch that the member got: it must be there as long as no newer one is.
    /// </summary>
    public long Revision { get; private set; }

    /// <summary>That batch; null while the member has only its snapshot.</summary>
    public StoredKey? Newest { get; private set; }

    /// <summary>The batch of this member that etcd has taken, and not delivered yet: it must be there, too.</summary>
    public string? Awaited => _isStoring ? null : _underWay;

    /// <summary>
    /// The newest batch that a durable snapshot of the member covers: this one must stay, and what was before it may
    /// go.
    /// </summary>
    public long Covered { get; private set; }

    /// <summary>Whether the member has got more than its durable snapshots hold.</summary>
    public bool HasUnsaved => _behindSnapshot.Count > 0;

    /// <summary>Whether the member has to take what it got before more is delivered.</summary>
    public bool IsFarAhead => _index - _accepted > MostAhead;

    /// <summary>
    /// When <see cref="TakeBatch"/> is to be asked again although nothing has happened: commands gather until then.
    /// </summary>
    public Instant HeldUntil { get; private set; } = Instant.Forever;

    /// <summary>
    /// Up to where the member has a snapshot that comes in; <see cref="long.MaxValue"/> once it is its state.
    /// </summary>
    public long Installed { get; private set; }

    public HeardAge Age { get; } = new();

    private ulong FirstWaiting => _next - (ulong)_waiting.Count;

    /// <summary>Takes what the member says to its leader.</summary>
    public void Receive(PeerMessage message)
    {
        switch (message)
        {
            case ForwardedCommands forwarded:
                Take(forwarded);
                break;
            case ReadIndexRequest read:
                _reads.Add(read.Ticket);
                break;
            case SnapshotProgress progress:
                Installed = Math.Max(Installed, progress.NextOffset);
                break;
            case AppendAccepted accepted:
                _accepted = LogIndex.Max(_accepted, accepted.Match);
                Installed = _hasInstalled && accepted.Match >= _index ? long.MaxValue : Installed;
                break;
            case AppendRejected rejected:
                throw new MemberInvariantException(
                    $"This member lacks what was ordered before {rejected.Rejected}. Start it again."
                );
        }
    }

    /// <summary>etcd answers, and so there is a leader.</summary>
    public void Beat() => Messages.Add(new Heartbeat(Reign, Commit: default, Round: 0));

    /// <summary>Gives the member a piece of another one's snapshot: the log goes on behind it.</summary>
    public void Install(SnapshotChunk piece)
    {
        BeginBehind(piece.Index, piece.IndexTerm);
        (_hasInstalled, _underWay, _back) = (true, null, FirstWaiting); // What was under way may be in it.
        if (piece.Offset == 0)
        {
            (Installed, Newest) = (0, null); // It may be the second one in this life.
            _behindSnapshot.Clear();
        }

        Messages.Add(piece with { Term = Reign });
    }

    /// <summary>
    /// The next batch for etcd, if there is one. No other follows before this one is <see cref="Stored"/> and back.
    /// </summary>
    public (string Name, ReadOnlyMemory<byte> Value)? TakeBatch(Instant now)
    {
        HeldUntil = Instant.Forever;
        var waiting = _waiting.Count;
        if (waiting == 0 || _isStoring || _underWay is not null || Age.At(now) is not { } age)
        {
            return null;
        }

        if (_gathering.HoldsUntil(now, waiting) is { } until)
        {
            HeldUntil = until;
            return null;
        }

        var name = new BatchName(_self, _boot, FirstWaiting);
        var value = BatchCodec.Write(age, _waiting);
        _gathering.Left(now, waiting, wasFull: _waiting.Count > 0);
        (_isStoring, _underWay) = (true, name.KeyFor(value));
        return (_underWay, value);
    }

    /// <summary>etcd has the batch that was taken last.</summary>
    public void Stored() => _isStoring = false;

    /// <summary>
    /// Whether the log goes on with the member's newest batch, and with no other that got its revision after a restore.
    /// </summary>
    /// <param name="first">The oldest one from <see cref="Revision"/> on.</param>
    public bool GoesOnWith(StoredKey? first) =>
        Revision <= Restored
        || (
            first?.Created == Revision
            && (
                Newest is not null
                    ? first.Name == Newest.Name
                    : _hasInstalled || !IsNew(BatchName.Of(first) ?? throw first.Foreign())
            )
        );

    /// <summary>
    /// Batches of all members, in the order of their create revisions. What the member has of them is passed over.
    /// </summary>
    /// <exception cref="MemberInvariantException">One of them is none, or comes from a copy of this member.</exception>
    public void Deliver(IEnumerable<StoredKey> batches, Instant now)
    {
        foreach (var batch in batches)
        {
            if (batch.Created > _delivered) // Else a first try has come after the second.
            {
                Deliver(batch, now);
            }
        }

        AnswerReads();
    }

    /// <summary>The member has a durable snapshot up to an entry.</summary>
    public void Saved(LogIndex index)
    {
        while (_behindSnapshot.TryPeek(out var oldest) && oldest.Last <= index)
        {
            Covered = _behindSnapshot.Dequeue().Revision;
        }
    }

    /// <summary>
    /// The reads that are to be answered once the member has all commands that are in etcd from now on.
    /// </summary>
    public List<long> TakeReads()
    {
        List<long> taken = [.. _reads];
        _reads.Clear();
        return taken;
    }

    /// <summary>
    /// Where in the log the commands are that the member lacks, if there are any: behind what it has of each member.
    /// </summary>
    /// <remarks>
    /// A put that lands before that is a repeat, or comes from an earlier boot: the state drops both (PROMISES 12).
    /// </remarks>
    public List<KeyRange> Lacking()
    {
        List<KeyRange> ranges = [];
        var from = BatchName.Log;
        foreach (
            var reached in _reached
                .Values.Select(name => name.ToString())
                .Order(StringComparer.Ordinal)
                .Take(MostRanges)
        )
        {
            ranges.Add(new KeyRange(from, reached[..(reached.LastIndexOf('/') + 1)]));
            from = $"{reached}."; // It sorts behind the hyphen before any hash.
        }

        return [.. ranges, KeyRange.Of(BatchName.Log) with { From = from }];
    }

    /// <summary>
    /// This is what was <see cref="Lacking"/>, with the floor, at some moment after the reads had come.
    /// </summary>
    public void Confirm(KeysRead found, List<long> reads)
    {
        var revision = found
            .Below(BatchName.Log)
            .Select(batch => batch.Created)
            .Append(found.Floor)
            .Append(Revision)
            .Max();
        _confirmed.AddRange(reads.Select(ticket => (revision, ticket)));
        AnswerReads();
    }

    private void BeginBehind(LogIndex index, Term at)
    {
        (_index, _accepted, _at) = (index, index, at);
        Revision = Covered = at.Value >> PlaceBits;
        _delivered = Revision > Restored ? Revision - 1 : Revision; // A snapshot may end within a batch, whose rest comes again.
    }

    private bool IsNew(BatchName name) => name.IsBehind(_reached.GetValueOrDefault(name.Member));

    private void Deliver(StoredKey batch, Instant now)
    {
        if (BatchName.Of(batch) is not { } name || !BatchCodec.TryRead(batch.Value, out var age, _commands))
        {
            throw batch.Foreign();
        }

        if (batch.Name == _underWay)
        {
            (_underWay, _back) = (null, FirstWaiting);
            _gathering.CameBack(now, _waiting.Count);
        }
        else if (
            name.Member == _self
            && (name with { Number = name.Number + (ulong)_commands.Count }).IsBehind(
                new BatchName(_self, _boot, _back)
            )
        )
        {
            // A later start; or this one, in a machine that was copied with its memory. Callers would get the answers
            // of others.
            throw new MemberInvariantException(
                $"Another process orders as member {_self}: a copy of it runs, or this is one. Stop one of them, and start the other again."
            );
        }

        (Revision, Newest, _delivered) = (batch.Created, batch, batch.Created);
        if (_commands is [var first, ..])
        {
            _reached[name.Member] = IsNew(name) ? name : _reached.GetValueOrDefault(name.Member, name);
            _commands[0] = CommandCodec.WithTime(first.Span, age);
            Append();
        }
    }

    /// <summary>Gives the member the commands of the newest batch, but for those in its snapshot.</summary>
    private void Append()
    {
        var (previous, previousTerm) = (_index, _at);
        var had = (int)Math.Clamp(_at.Value - (Revision << PlaceBits), 0, _commands.Count);
        var entries = new Entry[_commands.Count - had];
        for (var place = had; place < _commands.Count; place++)
        {
            (_index, _at) = (_index + 1, new Term((Revision << PlaceBits) + place + 1));
            entries[place - had] = new Entry(_index, _at, EntryKind.Command, _commands[place]);
        }

        if (entries.Length > 0)
        {
            _behindSnapshot.Enqueue((_index, Revision));
            Messages.Add(new AppendRequest(Reign, previous, previousTerm, _index, entries));
        }
    }

    private void Take(ForwardedCommands forwarded)
    {
        if (forwarded.First > _next)
        {
            Messages.Add(new ForwardRefused(_boot, _next, Missing: true, Reason: null));
            return;
        }

        for (; _next - forwarded.First < (ulong)forwarded.Commands.Count; _next++)
        {
            _waiting.Enqueue(forwarded.Commands[(int)(_next - forwarded.First)]);
        }
    }

    private void AnswerReads()
    {
        if (_confirmed.Count > 0)
        {
            Messages.AddRange(
                _confirmed
                    .Where(read => read.Revision <= _delivered)
                    .Select(read => new ReadIndexReply(Reign, read.Ticket, _index))
            );
            _confirmed.RemoveAll(read => read.Revision <= _delivered);
        }
    }
}
