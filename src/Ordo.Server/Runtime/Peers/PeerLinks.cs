using System.Collections.Frozen;
using System.Net;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Server.Runtime;

/// <summary>
/// The outbound connections to the peers in the newest cluster configuration. Without one, the peers come from
/// <paramref name="configured"/>.
/// </summary>
/// <remarks>
/// A link tries the address from the peer's last handshake first, then the one in the cluster configuration, and then
/// the one in <paramref name="configured"/>.
/// </remarks>
/// <param name="configured">All configured members, this one included.</param>
/// <param name="dial">Creates a link to a member, given its possible addresses.</param>
internal sealed class PeerLinks(
    MemberId self,
    IEnumerable<ClusterFileMember> configured,
    Func<MemberId, IReadOnlyList<DnsEndPoint>, PeerLink> dial
) : IAsyncDisposable
{
    private readonly List<Task> _linkDisposalTasks = [];
    private readonly Dictionary<int, Handshake> _lastReceivedHandshakes = [];
    private FrozenDictionary<MemberId, PeerLink> _links = FrozenDictionary<MemberId, PeerLink>.Empty;

    public int Count => _links.Count;

    public PeerLink? Find(int member) =>
        Volatile.Read(ref _links).FirstOrDefault(link => link.Key.Value == member).Value;

    /// <summary>Returns the last handshake of a member, or null if none was received.</summary>
    public Handshake? GetLastReceivedHandshake(int member)
    {
        lock (_lastReceivedHandshakes)
        {
            return _lastReceivedHandshakes.GetValueOrDefault(member);
        }
    }

    /// <summary>Stores a member's handshake. Returns whether its peer address has changed.</summary>
    public bool RecordReceivedHandshake(Handshake handshake)
    {
        lock (_lastReceivedHandshakes)
        {
            var previous = _lastReceivedHandshakes.GetValueOrDefault(handshake.From.Value);
            _lastReceivedHandshakes[handshake.From.Value] = handshake;
            return previous?.PeerAddress != handshake.PeerAddress;
        }
    }

    /// <summary>Opens and closes links to match a configuration.</summary>
    /// <remarks>
    /// Calls to this method and <see cref="ReconnectAll"/> must not overlap. <see cref="Send"/> may run concurrently.
    /// </remarks>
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

        StartDisposing(_links.Values.Except(links.Values));
        Volatile.Write(ref _links, links.ToFrozenDictionary());
    }

    /// <summary>Replaces all links, so that every peer receives a new handshake.</summary>
    public void ReconnectAll()
    {
        var links = _links.ToFrozenDictionary(link => link.Key, link => dial(link.Key, link.Value.CandidateEndpoints));
        StartDisposing(_links.Values);
        Volatile.Write(ref _links, links);
    }

    /// <summary>Sends messages, and drops those whose recipient is not connected.</summary>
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

    /// <inheritdoc cref="PeerLink.OpenSnapshotConnectionAsync"/>
    public Task<Stream> OpenSnapshotConnectionAsync(MemberId peer, CancellationToken cancellation) =>
        Volatile.Read(ref _links).GetValueOrDefault(peer)?.OpenSnapshotConnectionAsync(cancellation)
        ?? throw new IOException("The address of that member is not known yet.");

    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links.Values)
        {
            await link.DisposeAsync();
        }

        await Task.WhenAll(_linkDisposalTasks);
    }

    private void StartDisposing(IEnumerable<PeerLink> links)
    {
        _linkDisposalTasks.RemoveAll(task => task.IsCompletedSuccessfully);
        _linkDisposalTasks.AddRange(links.Select(link => link.DisposeAsync().AsTask()));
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

/// <summary>Formats and parses <c>host:port</c> addresses. An IPv6 host is enclosed in brackets.</summary>
internal static class MemberAddress
{
    /// <summary>The longest DNS name, including a final dot.</summary>
    private const int MaxHostLength = 254;

    public static string Format(DnsEndPoint endpoint) =>
        endpoint.Host.Contains(':', StringComparison.Ordinal)
            ? $"[{endpoint.Host}]:{endpoint.Port}"
            : $"{endpoint.Host}:{endpoint.Port}";

    /// <summary>Parses an address. Returns null if the host is missing or the port is invalid.</summary>
    public static DnsEndPoint? TryParse(string text)
    {
        var colon = text.LastIndexOf(':');
        return
            colon > 0
            && int.TryParse(text.AsSpan(colon + 1), out var port)
            && port is > 0 and <= IPEndPoint.MaxPort
            && text[..colon].Trim('[', ']') is { Length: > 0 and <= MaxHostLength } host
            ? new DnsEndPoint(host, port)
            : null;
    }
}
