using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The age of the cluster in milliseconds, by which keys and sessions end (PROMISES 4).</summary>
/// <remarks>Each member has a belief of the age, which grows with its monotonic clock and which it tells with its
/// status. The leader orders what a majority believes to be reached: one clock, wrong by any amount, changes nothing. A
/// belief starts from the last note and the wall clock; from the first word of a leader on it is the leader's, so that
/// a start with a wrong clock leaves nothing behind. A new cluster's age is its wall clocks' unix time: people can read
/// times of expiry, and nothing depends on that. Where a member may come late, a new one cannot know whether the
/// cluster has an age: it says none, and the first leader's clock begins.</remarks>
internal sealed class ClusterAge
{
    /// <summary>
    /// How long a new leader waits for everybody's word when all beliefs rest on wall clocks alone: a short election.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);
    private const long NoteEveryMs = 1000;

    private readonly MemberId _self;
    private readonly bool _isNamed;
    private readonly Dictionary<MemberId, AgeWord> _words = [];
    private AgeNote _note;
    private long _belief;
    private Instant _since;
    private Instant _leadsSince = Instant.Forever;
    private bool _confirmed;
    private bool _settled;
    private bool _heard;

    /// <summary>Starts with what the member noted in its last life; the default when it noted nothing.</summary>
    public ClusterAge(MemberId self, AgeNote note, TurnTime start, bool isNamed = false)
    {
        _self = self;
        _note = note;
        _isNamed = isNamed;
        _since = start.Aging;
        _belief = note.AgeMs == 0 ? start.UnixMs : note.AgeMs + Math.Max(0, start.UnixMs - note.UnixMs);
    }

    /// <summary>While this member leads: the age that a majority has reached; 0 until that is settled.</summary>
    public long ReachedMs { get; private set; }

    /// <summary>Somebody else leads, or in another term: everybody is heard anew.</summary>
    public void LeaderChanged()
    {
        ReachedMs = 0;
        _settled = false;
        _leadsSince = Instant.Forever;
        _words.Clear();
    }

    public AgeWord ToTell(TurnTime time, bool leads) => leads ? new AgeWord(ReachedMs, _settled) : Word(time);

    /// <summary>
    /// Takes what another member tells; the first word of a leader that has settled the age is taken over.
    /// </summary>
    public void Hear(MemberId from, AgeWord word, bool leads, TurnTime time)
    {
        _heard = true;
        if (word.IsConfirmed || !_settled)
        {
            _words[from] = word;
        }

        if (leads && !_settled && word.IsConfirmed)
        {
            Settle(word.AgeMs, time);
        }
    }

    /// <summary>
    /// Looks how far a majority is. This member leads and has applied what earlier leaders ordered, up to an age.
    /// </summary>
    public void Lead(long appliedMs, VoterSet voters, TurnTime time)
    {
        if (_settled && !_heard && voters.Count > 1)
        {
            return; // How far a majority is depends on what others say.
        }

        _heard = false;
        _leadsSince = Instant.Min(_leadsSince, time.Now);
        _words[_self] = Word(time);
        var words = new AgeWord[voters.Count];
        var ages = new long[voters.Count];
        for (var place = 0; place < words.Length; place++)
        {
            words[place] = _words.GetValueOrDefault(voters[place]);
            ages[place] = words[place].AgeMs;
        }

        var reached = voters.ReachedByMajority(ages);
        var waits = time.Now - _leadsSince < Patience;
        if (_isNamed && !_settled && reached == 0 && (appliedMs == 0 || !waits))
        {
            // New members have no word. Without any age nothing is there that could end; else things live longer by the
            // time since.
            (reached, waits) = (appliedMs == 0 ? Belief(time) : appliedMs, false);
        }

        if (
            !_settled
            && reached > 0
            && (!waits || words.Count(word => word.IsConfirmed) >= voters.Majority || words.All(word => word.AgeMs > 0))
        )
        {
            reached = Math.Max(reached, appliedMs);
            Settle(reached, time);
            _words.Clear(); // From now on only words count that rest on a leader's.
        }

        ReachedMs = _settled ? Math.Max(ReachedMs, reached) : 0;
    }

    /// <summary>
    /// What to write with the next record: what a leader has confirmed, and not anew within a second.
    /// </summary>
    public AgeNote Note(TurnTime time)
    {
        var age = Belief(time);
        if (_confirmed && age - _note.AgeMs is < 0 or >= NoteEveryMs)
        {
            _note = new AgeNote(age, time.UnixMs);
        }

        return _note;
    }

    private AgeWord Word(TurnTime time) =>
        new(_isNamed && !_confirmed && _note.AgeMs == 0 ? 0 : Belief(time), _confirmed);

    private long Belief(TurnTime time) => _belief + (long)(time.Aging - _since).TotalMilliseconds;

    private void Settle(long ageMs, TurnTime time) =>
        (_belief, _since, _settled, _confirmed) = (ageMs, time.Aging, true, true);
}

/// <summary>
/// What a member says of the cluster's age, and whether a leader has confirmed it since the member started.
/// </summary>
public readonly record struct AgeWord(long AgeMs, bool IsConfirmed);

/// <summary>The cluster's age, and what this member's wall clock showed at that moment.</summary>
public readonly record struct AgeNote(long AgeMs, long UnixMs);
