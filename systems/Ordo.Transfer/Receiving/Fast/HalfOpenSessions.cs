using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>The senders that were greeted and have not sent a piece yet.</summary>
/// <remarks>
/// Forged addresses can make many of them: each is small, and takes the same short time to find and to forget however
/// many there are.
/// </remarks>
internal sealed class HalfOpenSessions
{
    /// <summary>
    /// At 10 000 forged greetings a second each is kept for 1.6 s, longer than a round trip; all take some 4 MB.
    /// </summary>
    public const int MaxEntries = 16_384;

    /// <summary>A sender follows up after a round trip.</summary>
    private static readonly TimeSpan EntryLifetime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, FastSessionParameters> _byId = [];
    private readonly Dictionary<(PeerEndPoint From, Nonce SenderNonce), FastSessionParameters> _byNonce = [];
    private readonly Queue<FastSessionParameters> _expiryQueue = new(); // Those that have followed up stay in it for their time.

    public int Count => _byId.Count;

    public Instant NextExpiryAt =>
        _expiryQueue.TryPeek(out var oldest) ? oldest.CreatedAt + EntryLifetime : Instant.DistantFuture;

    /// <summary>The one of a session; null when there is none.</summary>
    public FastSessionParameters? Find(ulong id) => _byId.GetValueOrDefault(id);

    /// <summary>The one who greeted so before; null when there is none.</summary>
    public FastSessionParameters? Find(PeerEndPoint from, Nonce senderNonce) =>
        _byNonce.GetValueOrDefault((from, senderNonce));

    /// <summary>Adds one that was not there; when there are too many the oldest leaves.</summary>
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
        // By its number first: the same sender may have greeted again since.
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
