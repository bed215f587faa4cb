using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Wire;

/// <summary>
/// A placeholder for a large message that is still arriving. On a slow link, heartbeats wait behind such a message, so
/// the placeholder shows the receiver that the sender is alive. It is never sent. The receiver creates it with
/// <see cref="PeerFrameCodec.PeekPartialMessage"/>.
/// </summary>
public abstract record PartialMessage : PeerMessage
{
    /// <summary>
    /// The shortest time between two partial messages of one connection. It is half of the shortest election timeout
    /// that can be configured.
    /// </summary>
    public static TimeSpan MinInterval { get; } = TimeSpan.FromMilliseconds(10);
}

/// <summary>The start of an <see cref="AppendRequest"/>.</summary>
public sealed record PartialAppend(Term Term) : PartialMessage;

/// <summary>The start of a <see cref="ForwardedCommands"/> message.</summary>
public sealed record PartialForward : PartialMessage;
