using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>The sessions whose handshake was accepted but that have not received data yet.</summary>
/// <remarks>
/// Forged handshakes can create many entries, so entries are small and each lookup or removal takes constant time.
/// </remarks>
internal sealed class HalfOpenSessions
{
    /// <summary>
    /// The maximum number of entries, above which the oldest entry is evicted. Even at 10,000 forged handshakes per
    /// second, a real sender's entry survives for 1.6 seconds, which is enough for its first data to arrive. A full
    /// table uses about 4 MB.
    /// </summary>
    public const int MaxEntries = 16_384;

    /// <summary>
    /// How long an accepted handshake waits for the sender's first data. The time can be short, because a real sender
    /// needs only one round trip.
    /// </summary>
    private static readonly TimeSpan EntryLifetime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, FastSessionParameters> _byId = [];
    private readonly Dictionary<(PeerEndPoint From, Nonce SenderNonce), FastSessionParameters> _byNonce = [];

    // The entries from oldest to newest. A queue cannot remove an item from its middle, so the entry of a session that
    // has been established stays here until it expires.
    private readonly Queue<FastSessionParameters> _expiryQueue = new();

    public int Count => _byId.Count;

    public Instant NextExpiryAt =>
        _expiryQueue.TryPeek(out var oldest) ? oldest.CreatedAt + EntryLifetime : Instant.DistantFuture;

    public FastSessionParameters? Find(ulong id) => _byId.GetValueOrDefault(id);

    public FastSessionParameters? Find(PeerEndPoint from, Nonce senderNonce) =>
        _byNonce.GetValueOrDefault((from, senderNonce));

    /// <summary>Adds a new session, and evicts the oldest one if the table is full.</summary>
    public void Add(FastSessionParameters parameters)
    {
        if (_expiryQueue.Count == MaxEntries)
        {
            Remove(_expiryQueue.Dequeue());
        }

        _byId.Add(parameters.SessionId, parameters);
        _byNonce.Add((parameters.SenderEndPoint, parameters.SenderNonce), parameters);
        _expiryQueue.Enqueue(parameters);
    }

    public void Remove(FastSessionParameters parameters)
    {
        // If this session was already removed, leave _byNonce alone. A newer session may have the same address and
        // nonce.
        if (_byId.Remove(parameters.SessionId))
        {
            _byNonce.Remove((parameters.SenderEndPoint, parameters.SenderNonce));
        }
    }

    public void RemoveExpired(Instant now)
    {
        while (NextExpiryAt <= now)
        {
            Remove(_expiryQueue.Dequeue());
        }
    }
}
