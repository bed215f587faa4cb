using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Simulator.Labs.Chord;

/// <summary>
/// Runs a server on a machine that can lose power. Unlike a crash, that causes no refused connections.
/// </summary>
/// <param name="onArrival">Sees each message first, and returns whether the server receives it.</param>
internal sealed class Machine(INode<ChordMessage> server, Func<ChordMessage, bool> onArrival) : INode<ChordMessage>
{
    public bool HasPower { get; set; } = true;

    /// <summary>Whether the scenario has told the server to leave the ring.</summary>
    public bool IsLeaving { get; set; }

    public Instant NextTickAt => HasPower ? server.NextTickAt : Instant.DistantFuture;

    public IReadOnlyList<string> DescribeState() => HasPower ? server.DescribeState() : ["no power"];

    public void Start(Instant now, Effects<ChordMessage> effects) => server.Start(now, effects);

    public void Receive(Address from, ChordMessage message, Instant now, Effects<ChordMessage> effects)
    {
        if (HasPower && onArrival(message))
        {
            server.Receive(from, message, now, effects);
        }
    }

    public void OnDisconnected(Address peer, Instant now, Effects<ChordMessage> effects)
    {
        if (HasPower)
        {
            server.OnDisconnected(peer, now, effects);
        }
    }

    public void Tick(Instant now, Effects<ChordMessage> effects) => server.Tick(now, effects);
}
