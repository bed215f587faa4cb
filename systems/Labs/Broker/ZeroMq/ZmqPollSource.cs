namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>A socket that a <see cref="ZmqEventLoop"/> polls, with the handler for its messages.</summary>
internal sealed class ZmqPollSource(ZmqSocket socket, Action<byte[][]> onMessage)
{
    /// <summary>The socket to poll. <see cref="ZmqConnection"/> replaces it if it stays disconnected.</summary>
    public ZmqSocket Socket { get; set; } = socket;

    public Action<byte[][]> OnMessage { get; } = onMessage;

    /// <summary>Whether the loop leaves incoming messages in the socket's queue.</summary>
    public bool IsReceivePaused { get; set; }

    /// <summary>Whether the loop wakes when the socket becomes writable.</summary>
    public bool IsWaitingToSend { get; set; }

    public ZmqPollItem ToPollItem() =>
        Socket.ToPollItem(
            (short)((IsReceivePaused ? 0 : ZmqPollItem.PollIn) | (IsWaitingToSend ? ZmqPollItem.PollOut : 0))
        );
}
