using System.Text.Json.Serialization;

namespace Ordo.Olympics.Machine;

/// <summary>
/// Those who bring their requests into one order, from when somebody came until somebody comes again.
/// </summary>
/// <param name="Members">The number of each front-end, and which run of it.</param>
internal sealed record View(long Number, IReadOnlyDictionary<int, long> Members);

/// <summary>What can happen to the group.</summary>
[JsonDerivedType(typeof(Join), "join")]
[JsonDerivedType(typeof(Leave), "leave")]
[JsonDerivedType(typeof(Complete), "complete")]
[JsonDerivedType(typeof(Taken), "taken")]
[JsonDerivedType(typeof(Draw), "draw")]
internal abstract record GroupChange
{
    /// <summary>A front-end has started, and any earlier run of it is over.</summary>
    /// <param name="Address">Where the others reach it.</param>
    public sealed record Join(int Place, long Run, string Address) : GroupChange;

    /// <summary>Somebody cannot reach it any more; if it lives, it comes again as another run.</summary>
    public sealed record Leave(long Run) : GroupChange;

    /// <summary>All requests of a view are delivered.</summary>
    public sealed record Complete(long View, Raffle After) : GroupChange;

    /// <summary>A front-end has taken requests, which are ordered by this.</summary>
    public sealed record Taken(int Pid, int Requests) : GroupChange;

    /// <summary>The raffle has a winner; those entered until then do not take part again.</summary>
    /// <param name="Last">The last entry in the order of the front-ends.</param>
    /// <param name="LastTaken">The last entry in that of the cluster.</param>
    public sealed record Draw(Stamp Last, Stamp LastTaken, string Winner) : GroupChange;
}

/// <summary>
/// Which front-ends order requests together: the same on each, because the cluster orders the changes.
/// </summary>
/// <remarks>Birman and Joseph (1987) call it virtual synchrony.</remarks>
internal class Group
{
    private const int ShownWinners = 5;

    /// <summary>Who is there: the number of each, and its run.</summary>
    public Dictionary<int, long> Living { get; init; } = [];

    /// <summary>Where they are, by their runs.</summary>
    public Dictionary<long, string> Addresses { get; init; } = [];

    /// <summary>The views of which somebody may still lack requests, the present one last.</summary>
    public List<View> Views { get; init; } = [];

    /// <summary>How many views there were.</summary>
    public long Count { get; set; }

    /// <summary>What there was before the first of <see cref="Views"/>.</summary>
    public Raffle Before { get; set; } = Raffle.Empty;

    /// <summary>The last request that took part in a draw.</summary>
    public Stamp Drawn { get; set; }

    /// <summary>
    /// The order in which this state has heard of requests: the cluster's, where the front-ends need none of their own.
    /// </summary>
    public Raffle Taken { get; set; } = Raffle.Empty;

    /// <summary>The winners so far, the newest last.</summary>
    public List<string> Winners { get; init; } = [];

    /// <summary>What it is at this moment, for a reader who keeps it.</summary>
    public Group Copy() =>
        new()
        {
            Living = new(Living),
            Addresses = new(Addresses),
            Views = [.. Views],
            Count = Count,
            Before = Before,
            Drawn = Drawn,
            Taken = Taken,
            Winners = [.. Winners],
        };

    public bool Apply(GroupChange command)
    {
        switch (command)
        {
            case GroupChange.Join(var place, var run, var address):
                Living[place] = run;
                Addresses[run] = address;
                Views.Add(new View(++Count, new Dictionary<int, long>(Living)));
                break;
            case GroupChange.Leave(var run):
                foreach (var (place, _) in Living.Where(living => living.Value == run).ToList())
                {
                    Living.Remove(place);
                }

                break;
            case GroupChange.Complete(var view, var after) when Views is [var first, _, ..] && first.Number == view:
                Views.RemoveAt(0);
                Before = after;
                break;
            case GroupChange.Taken(var pid, var requests):
                var before = Taken.Count;
                Taken = Taken.Take(requests, place => new Stamp(before + place + 1, pid));
                break;
            case GroupChange.Draw(var last, var lastTaken, var winner):
                Drawn = last.CompareTo(Drawn) > 0 ? last : Drawn;
                Taken = Taken.After(lastTaken);
                Winners.Add(winner);
                Winners.RemoveRange(0, Math.Max(0, Winners.Count - ShownWinners));
                break;
        }

        Views.RemoveAll(view => !view.Members.Any(IsLiving)); // What only they had delivered is gone with them.
        Addresses.Keys.Except(Living.Values).ToList().ForEach(run => Addresses.Remove(run));
        return true;
    }

    public bool IsLiving(KeyValuePair<int, long> member) =>
        Living.TryGetValue(member.Key, out var run) && run == member.Value;
}
