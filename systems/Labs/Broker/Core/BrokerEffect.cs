namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>
/// An I/O action that <see cref="MessageRouter"/> asks its caller to perform. The order of the actions matters.
/// </summary>
internal abstract record BrokerEffect
{
    private BrokerEffect() { }

    /// <summary>Publish text to all clients on the client_outputs port.</summary>
    /// <param name="Text">The text, encoded as UTF-8.</param>
    public sealed record PublishToClients(byte[] Text) : BrokerEffect;

    /// <summary>Reply to a client that sent a message to the client_inputs port.</summary>
    public sealed record ReplyToClient(byte[][] Frames) : BrokerEffect;

    /// <summary>Publish a line to all workers on the worker_inputs port.</summary>
    public sealed record PublishToWorkers(byte[] Line) : BrokerEffect;

    /// <summary>Report why a message is not published.</summary>
    public sealed record Reject(string Reason) : BrokerEffect;

    /// <summary>Print a line on the broker's console.</summary>
    public sealed record PrintLine(string Line) : BrokerEffect;
}
