using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>A message of the multicast, and the view that it belongs to.</summary>
internal sealed record MulticastFrame(long View, GroupMessage Message);

/// <summary>A FIFO channel to another front end.</summary>
internal interface IMulticastLink : IDisposable
{
    /// <summary>Whether a message may have been lost. The other front end must then leave the group.</summary>
    bool IsBroken { get; }

    /// <summary>Queues messages, without waiting for them to be sent.</summary>
    void Send(IReadOnlyList<MulticastFrame> frames);
}
