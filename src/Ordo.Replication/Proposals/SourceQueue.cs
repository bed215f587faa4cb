namespace Ordo.Replication;

/// <summary>The waiting commands of one source in a <see cref="FairCommandQueue"/>.</summary>
internal sealed class SourceQueue(CommandSource source)
{
    private readonly Queue<(SubmitCommandInput Input, long Bytes)> _commands = new();

    public CommandSource Source => source;

    public int Count => _commands.Count;

    /// <summary>The total payload of the waiting commands.</summary>
    public long Bytes { get; private set; }

    /// <summary>How many requests the waiting commands carry.</summary>
    public int WaitingRequestCount { get; private set; }

    /// <summary>How many requests have left the queue for the log, and are not applied yet.</summary>
    public int InFlightRequestCount { get; set; }

    public SubmitCommandInput First => _commands.Peek().Input;

    /// <summary>The virtual time at which the first waiting command starts.</summary>
    public long FirstStart { get; set; }

    public long FirstWork { get; set; }

    public void Enqueue(SubmitCommandInput input)
    {
        var bytes = input.Command.PayloadSizeBytes;
        _commands.Enqueue((input, bytes));
        Bytes += bytes;
        WaitingRequestCount += input.Command.RequestCount;
    }

    public SubmitCommandInput Dequeue()
    {
        var (input, bytes) = _commands.Dequeue();
        Bytes -= bytes;
        WaitingRequestCount -= input.Command.RequestCount;
        return input;
    }

    public void MoveFirstToEnd() => _commands.Enqueue(_commands.Dequeue());
}
