using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>
/// A multicast message with the number of its view. A new view starts whenever a front end joins the group.
/// </summary>
internal sealed record MulticastFrame(long View, GroupMessage Message);

/// <summary>A FIFO channel to another front end.</summary>
internal interface IMulticastLink : IDisposable
{
    /// <summary>Whether a message may have been lost. The other front end must then leave the group.</summary>
    bool IsBroken { get; }

    /// <summary>Queues messages, without waiting for them to be sent.</summary>
    void Send(IReadOnlyList<MulticastFrame> frames);
}
