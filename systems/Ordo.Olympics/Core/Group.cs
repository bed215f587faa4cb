using System.Text.Json.Serialization;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>The front ends that order requests together, from one join until the next.</summary>
/// <param name="Members">The run of each front end, by its number.</param>
internal sealed record View(long Number, IReadOnlyDictionary<int, long> Members);

/// <summary>A member that speaks only the source's <c>multicastMsg</c> and <c>multicastAck</c>.</summary>
/// <remarks>It cannot flush or close a view, so it is removed as soon as any other member joins or fails.</remarks>
internal sealed record ForeignMember(int Pid, long Run, string Address, long View);

/// <summary>A command that changes the group.</summary>
[JsonDerivedType(typeof(Join), "join")]
[JsonDerivedType(typeof(Leave), "leave")]
[JsonDerivedType(typeof(Complete), "complete")]
[JsonDerivedType(typeof(Taken), "taken")]
[JsonDerivedType(typeof(Draw), "draw")]
internal abstract record GroupChange
{
    /// <summary>Adds a front end and starts a new view. An earlier run with the same number is removed.</summary>
    public sealed record Join(int Place, long Run, string Address, bool IsForeign = false) : GroupChange;

    /// <summary>Removes a front end that seems to have failed. If it is alive, it joins again as a new run.</summary>
    public sealed record Leave(long Run) : GroupChange;

    /// <summary>All requests of a view are delivered.</summary>
    public sealed record Complete(long View, Raffle After) : GroupChange;

    /// <summary>A front-end has taken requests, which are ordered by this.</summary>
    public sealed record Taken(int Pid, int Requests) : GroupChange;

    /// <summary>The raffle has a winner; those entered until then do not take part again.</summary>
    /// <param name="Last">The last entry in the order of the front-ends.</param>
    /// <param name="LastTaken">The last entry in that of the cluster.</param>
    public sealed record Draw(LamportTimestamp Last, LamportTimestamp LastTaken, string Winner) : GroupChange;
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

    /// <summary>The member of <see cref="Living"/> that is a foreign front end, if there is one.</summary>
    public ForeignMember? Foreign { get; set; }

    /// <summary>Where they are, by their runs.</summary>
    public Dictionary<long, string> Addresses { get; init; } = [];

    /// <summary>The views of which somebody may still lack requests, the present one last.</summary>
    public List<View> Views { get; init; } = [];

    /// <summary>How many views there were.</summary>
    public long Count { get; set; }

    /// <summary>What there was before the first of <see cref="Views"/>.</summary>
    public Raffle Before { get; set; } = Raffle.Empty;

    /// <summary>The last request that took part in a draw.</summary>
    public LamportTimestamp Drawn { get; set; }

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
            Foreign = Foreign,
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
            case GroupChange.Join { IsForeign: true } join
                when Living.ContainsKey(join.Place) && Foreign?.Pid != join.Place:
                return false;
            case GroupChange.Join(var place, var run, var address, var isForeign):
                RemoveForeignMember();
                Living[place] = run;
                Addresses[run] = address;
                Views.Add(new View(++Count, new Dictionary<int, long>(Living)));
                Foreign = isForeign ? new ForeignMember(place, run, address, Count) : null;
                break;
            case GroupChange.Leave(var run) when Living.ContainsValue(run):
                RemoveForeignMember();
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
                Taken = Taken.Take(requests, place => new LamportTimestamp(before + place + 1, pid));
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

    private void RemoveForeignMember()
    {
        if (Foreign is not null)
        {
            Living.Remove(Foreign.Pid);
            Foreign = null;
        }
    }
}
