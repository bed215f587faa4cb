namespace Ordo.Workers.ZeroMq;

/// <summary>A socket that a loop waits for.</summary>
internal sealed class ZmqSource(ZmqSocket socket, Action<byte[][]> receive)
{
    /// <summary>The socket; may be replaced between two messages.</summary>
    public ZmqSocket Socket { get; set; } = socket;

    public Action<byte[][]> Receive { get; } = receive;

    /// <summary>Whether its messages wait: they are taken when it is not any more.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether the loop is to turn when something can be sent.</summary>
    public bool WantsToSend { get; set; }

    public ZmqPollItem ToPollItem() =>
        Socket.ToPollItem((short)((IsPaused ? 0 : ZmqPollItem.In) | (WantsToSend ? ZmqPollItem.Out : 0)));
}
