namespace Ordo.Workers.Core.Broker;

/// <summary>An action that the host performs for the broker. The host must perform effects in order.</summary>
internal abstract record BrokerEffect
{
    private BrokerEffect() { }

    /// <summary>Publish a text to all clients (client_outputs).</summary>
    /// <param name="Text">UTF-8.</param>
    public sealed record PublishToClients(byte[] Text) : BrokerEffect;

    /// <summary>Reply to the sender of a message (client_inputs).</summary>
    public sealed record ReplyToClient(byte[][] Frames) : BrokerEffect;

    /// <summary>Publish a line to all workers (worker_inputs).</summary>
    public sealed record PublishToWorkers(byte[] Line) : BrokerEffect;

    /// <summary>Print a line on the broker's console.</summary>
    public sealed record PrintLine(string Line) : BrokerEffect;
}
