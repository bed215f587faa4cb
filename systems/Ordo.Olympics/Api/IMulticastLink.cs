using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>
/// A multicast message and the ID of the view in which it was sent. A view is one version of the group's member list.
/// Each front end that joins starts a new view.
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
