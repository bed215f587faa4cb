namespace Ordo.Systems.Shared.Core;

/// <summary>
/// Collects the output of a node for one batch of inputs: records to store, messages to send and lines to print.
/// </summary>
/// <remarks>
/// The host makes all records of a batch durable, atomically, before it sends any message of that batch.
/// A node can thus persist a change and acknowledge it in the same step. The acknowledgment never leaves before the
/// change is on disk.
/// </remarks>
internal sealed class Effects<TMessage>
{
    private readonly List<byte[]> _recordsToPersist = [];
    private readonly List<(Address To, TMessage Message)> _outgoingMessages = [];
    private readonly List<string> _consoleLines = [];

    public IReadOnlyList<byte[]> RecordsToPersist => _recordsToPersist;

    /// <summary>Whether <see cref="RecordsToPersist"/> replace all earlier records.</summary>
    public bool ReplacesEarlierRecords { get; private set; }

    public IReadOnlyList<(Address To, TMessage Message)> OutgoingMessages => _outgoingMessages;

    public IReadOnlyList<string> ConsoleLines => _consoleLines;

    /// <summary>Appends a record. The node gets its records back, in order, when it restarts.</summary>
    public void Persist(byte[] record) => _recordsToPersist.Add(record);

    /// <summary>
    /// Replaces all earlier records with the given records. A node with little state uses this method to keep its
    /// journal small.
    /// </summary>
    public void PersistSnapshot(params IEnumerable<byte[]> records)
    {
        ReplacesEarlierRecords = true;
        _recordsToPersist.Clear();
        _recordsToPersist.AddRange(records);
    }

    public void Send(Address to, TMessage message) => _outgoingMessages.Add((to, message));

    /// <summary>Prints a line on the console, once the records of the batch are durable.</summary>
    public void Print(string line) => _consoleLines.Add(line);

    public void Clear()
    {
        ReplacesEarlierRecords = false;
        _recordsToPersist.Clear();
        _outgoingMessages.Clear();
        _consoleLines.Clear();
    }
}
