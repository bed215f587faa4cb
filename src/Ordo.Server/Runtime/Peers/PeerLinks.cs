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
    private readonly List<Task> _linkDisposalTasks = [];
    private readonly Dictionary<int, Handshake> _lastReceivedHandshakes = [];
    private FrozenDictionary<MemberId, PeerLink> _links = FrozenDictionary<MemberId, PeerLink>.Empty;

    public int Count => _links.Count;

    /// <summary>How a member greeted last; null when it has not.</summary>
    public Handshake? GetLastReceivedHandshake(int member)
    {
        lock (_lastReceivedHandshakes)
        {
            return _lastReceivedHandshakes.GetValueOrDefault(member);
        }
    }

    /// <summary>A member has greeted. Gives whether it is somewhere else than before.</summary>
    public bool RecordReceivedHandshake(Handshake handshake)
    {
        lock (_lastReceivedHandshakes)
        {
            var previous = _lastReceivedHandshakes.GetValueOrDefault(handshake.From.Value);
            _lastReceivedHandshakes[handshake.From.Value] = handshake;
            return previous?.PeerAddress != handshake.PeerAddress;
        }
    }

    /// <summary>
    /// Connects to those who belong to the cluster now. One call at a time; the others may come meanwhile.
    /// </summary>
    public void ApplyConfiguration(ClusterConfiguration? configuration)
    {
        var links = new Dictionary<MemberId, PeerLink>();
        foreach (
            var (member, peerAddress) in configuration is null
                ? configured.Select(member => (new MemberId(member.Id), ""))
                : configuration.GetPeersOf(self).Select(entry => (entry.Id, entry.PeerAddress))
        )
        {
            var endpoints = GetEndpoints(member.Value, peerAddress);
            if (member.Value != self.Value && endpoints.Count > 0)
            {
                links[member] =
                    _links.TryGetValue(member, out var link)
                    && link.CandidateEndpoints.SequenceEqual(endpoints)
                    && !(configuration is { RequiresPeerTls: true } && link.IsPlaintext)
                        ? link
                        : dial(member, endpoints);
            }
        }

        _linkDisposalTasks.AddRange(_links.Values.Except(links.Values).Select(link => link.DisposeAsync().AsTask()));
        Volatile.Write(ref _links, links.ToFrozenDictionary());
    }

    /// <summary>This member greets as somebody else from now on: its connections of before end.</summary>
    public void ReconnectAll()
    {
        var links = _links.ToFrozenDictionary(link => link.Key, link => dial(link.Key, link.Value.CandidateEndpoints));
        _linkDisposalTasks.AddRange(_links.Values.Select(link => link.DisposeAsync().AsTask()));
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
                link.Enqueue(message);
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

        await Task.WhenAll(_linkDisposalTasks);
    }

    private List<DnsEndPoint> GetEndpoints(int member, string peerAddress)
    {
        lock (_lastReceivedHandshakes)
        {
            return
            [
                .. new[]
                {
                    MemberAddress.TryParse(_lastReceivedHandshakes.GetValueOrDefault(member)?.PeerAddress ?? ""),
                    MemberAddress.TryParse(peerAddress),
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
    public static string Format(DnsEndPoint endpoint) =>
        endpoint.Host.Contains(':', StringComparison.Ordinal)
            ? $"[{endpoint.Host}]:{endpoint.Port}"
            : $"{endpoint.Host}:{endpoint.Port}";

    /// <summary>Null when it is no host with a port.</summary>
    public static DnsEndPoint? TryParse(string text)
    {
        var colon = text.LastIndexOf(':');
        return
            colon > 0
            && int.TryParse(text.AsSpan(colon + 1), out var port)
            && port is > 0 and <= IPEndPoint.MaxPort
            && text[..colon].Trim('[', ']') is { Length: > 0 } host
            ? new DnsEndPoint(host, port)
            : null;
    }
}
