namespace Ordo.Workers.Core.Broker;

/// <summary>What the broker wants done. Effects are carried out in their order.</summary>
internal abstract record BrokerEffect
{
    private BrokerEffect() { }

    /// <summary>Publish a text to all clients (client_outputs).</summary>
    /// <param name="Text">UTF-8.</param>
    public sealed record PublishToClients(byte[] Text) : BrokerEffect;

    /// <summary>Answer one who sent something on client_inputs.</summary>
    public sealed record ReplyToClient(byte[][] Frames) : BrokerEffect;

    /// <summary>Publish a line to all workers (worker_inputs).</summary>
    public sealed record PublishToWorkers(byte[] Line) : BrokerEffect;

    /// <summary>A line of the broker's console.</summary>
    public sealed record PrintLine(string Line) : BrokerEffect;
}
