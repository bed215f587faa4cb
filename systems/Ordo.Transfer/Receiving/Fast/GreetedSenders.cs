using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>The senders that were greeted and have not sent a piece yet.</summary>
/// <remarks>
/// Forged addresses can make many of them: each is small, and takes the same short time to find and to forget however
/// many there are.
/// </remarks>
internal sealed class GreetedSenders
{
    /// <summary>
    /// At 10 000 forged greetings a second each is kept for 1.6 s, longer than a round trip; all take some 4 MB.
    /// </summary>
    public const int Max = 16_384;

    /// <summary>A sender follows up after a round trip.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, FastSessionStart> _byId = [];
    private readonly Dictionary<(Peer From, Nonce Sender), FastSessionStart> _byGreeting = [];
    private readonly Queue<FastSessionStart> _byAge = new(); // Those that have followed up stay in it for their time.

    public int Count => _byId.Count;

    public Instant Deadline => _byAge.TryPeek(out var oldest) ? oldest.Begun + Life : Instant.Forever;

    /// <summary>The one of a session; null when there is none.</summary>
    public FastSessionStart? Find(ulong id) => _byId.GetValueOrDefault(id);

    /// <summary>The one who greeted so before; null when there is none.</summary>
    public FastSessionStart? Find(Peer from, Nonce sender) => _byGreeting.GetValueOrDefault((from, sender));

    /// <summary>Adds one that was not there; when there are too many the oldest leaves.</summary>
    public void Add(FastSessionStart start)
    {
        if (_byAge.Count == Max)
        {
            Remove(_byAge.Dequeue());
        }

        _byId.Add(start.Id, start);
        _byGreeting.Add((start.From, start.Sender), start);
        _byAge.Enqueue(start);
    }

    public void Remove(FastSessionStart start)
    {
        // By its number first: the same sender may have greeted again since.
        if (_byId.Remove(start.Id))
        {
            _byGreeting.Remove((start.From, start.Sender));
        }
    }

    public void Expire(Instant now)
    {
        while (Deadline <= now)
        {
            Remove(_byAge.Dequeue());
        }
    }
}
