using System.Collections.Frozen;
using System.Net;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// The connections that this member dials: to whom the newest roster names, and before there is one the configuration.
/// </summary>
/// <remarks>
/// A member is looked for where it says itself, where the roster says, and where the configuration says, in turn.
/// </remarks>
/// <param name="configured">All configured members, this one included.</param>
/// <param name="dial">Begins to dial a member at some places.</param>
internal sealed class PeerLinks(
    MemberId self,
    IReadOnlyList<ConfiguredMember> configured,
    Func<MemberId, IReadOnlyList<DnsEndPoint>, PeerLink> dial
) : IAsyncDisposable
{
    private readonly List<Task> _closing = [];
    private readonly Dictionary<int, Hello> _told = [];
    private FrozenDictionary<MemberId, PeerLink> _links = FrozenDictionary<MemberId, PeerLink>.Empty;

    public int Count => _links.Count;

    /// <summary>How a member greeted last; null when it has not.</summary>
    public Hello? GreetingOf(int member)
    {
        lock (_told)
        {
            return _told.GetValueOrDefault(member);
        }
    }

    /// <summary>A member has greeted. Gives whether it is somewhere else than before.</summary>
    public bool Told(Hello hello)
    {
        lock (_told)
        {
            var before = _told.GetValueOrDefault(hello.From.Value);
            _told[hello.From.Value] = hello;
            return before?.Peers != hello.Peers;
        }
    }

    /// <summary>
    /// Connects to those who belong to the cluster now. One call at a time; the others may come meanwhile.
    /// </summary>
    public void Follow(Roster? roster)
    {
        var links = new Dictionary<MemberId, PeerLink>();
        foreach (
            var (member, peers) in roster is null
                ? configured.Select(member => (new MemberId(member.Id), ""))
                : PeersOf(roster)
        )
        {
            var places = PlacesOf(member.Value, peers);
            if (member.Value != self.Value && places.Count > 0)
            {
                links[member] =
                    _links.TryGetValue(member, out var link)
                    && link.Places.SequenceEqual(places)
                    && !(roster is { IsSecure: true } && link.IsInClear)
                        ? link
                        : dial(member, places);
            }
        }

        _closing.AddRange(_links.Values.Except(links.Values).Select(link => link.DisposeAsync().AsTask()));
        Volatile.Write(ref _links, links.ToFrozenDictionary());
    }

    /// <summary>This member greets as somebody else from now on: its connections of before end.</summary>
    public void DialAnew()
    {
        var links = _links.ToFrozenDictionary(link => link.Key, link => dial(link.Key, link.Value.Places));
        _closing.AddRange(_links.Values.Select(link => link.DisposeAsync().AsTask()));
        Volatile.Write(ref _links, links);
    }

    /// <summary>Sends messages; those to somebody without a connection are dropped.</summary>
    public void Send(List<(MemberId To, PeerMessage Message)> messages)
    {
        var links = Volatile.Read(ref _links);
        foreach (var (to, message) in messages)
        {
            if (links.TryGetValue(to, out var link))
            {
                link.Add(message);
            }
        }

        foreach (var link in links.Values)
        {
            link.Flush();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links.Values)
        {
            await link.DisposeAsync();
        }

        await Task.WhenAll(_closing);
    }

    /// <summary>Learners need nothing of each other.</summary>
    private IEnumerable<(MemberId Member, string Peers)> PeersOf(Roster roster)
    {
        var isLearner = roster[self.Value] is { IsToVote: false };
        return roster.Seats.Where(seat => !isLearner || seat.IsToVote).Select(seat => (seat.Id, seat.Peers));
    }

    private List<DnsEndPoint> PlacesOf(int member, string peers)
    {
        lock (_told)
        {
            return
            [
                .. new[]
                {
                    MemberAddress.TryParse(_told.GetValueOrDefault(member)?.Peers ?? ""),
                    MemberAddress.TryParse(peers),
                    configured.FirstOrDefault(other => other.Id == member)?.PeerEndPoint,
                }
                    .OfType<DnsEndPoint>()
                    .Distinct(),
            ];
        }
    }
}

/// <summary>A host and a port, as one text: an IPv6 address stands in brackets.</summary>
internal static class MemberAddress
{
    public static string Of(DnsEndPoint place) =>
        place.Host.Contains(':', StringComparison.Ordinal)
            ? $"[{place.Host}]:{place.Port}"
            : $"{place.Host}:{place.Port}";

    /// <summary>Null when it is no host with a port.</summary>
    public static DnsEndPoint? TryParse(string text)
    {
        var end = text.LastIndexOf(':');
        return
            end > 0
            && int.TryParse(text.AsSpan(end + 1), out var port)
            && port is > 0 and <= IPEndPoint.MaxPort
            && text[..end].Trim('[', ']') is { Length: > 0 } host
            ? new DnsEndPoint(host, port)
            : null;
    }
}
