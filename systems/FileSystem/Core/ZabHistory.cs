using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>
/// The durable state of a Zab follower: its accepted epoch, its current epoch and the transactions that it has logged.
/// </summary>
/// <remarks>
/// Every change is encoded as a journal record and then applied from that record, so recovery runs the same code as
/// normal operation.
/// </remarks>
internal sealed class ZabHistory
{
    /// <summary>What the operator must do about two servers that have committed different histories.</summary>
    public const string ConflictRecoveryHint =
        "Neither server's files were changed. To resolve the conflict, choose the server whose transactions you "
        + "want to keep. Copy its server_N.history file. Then stop all servers and move their data directories "
        + "elsewhere. Start each server with the copy as its HISTORY argument.";

    private readonly FilesNodeContext _context;
    private readonly ByteWriter _recordWriter = new();
    private readonly List<Transaction> _transactions = [];

    /// <summary>Element n is the checksum of the first n transactions.</summary>
    private readonly List<ulong> _prefixChecksums = [0];

    /// <summary>
    /// The part of the leader's history that has arrived so far. These transactions take effect only when this server
    /// adopts the whole history.
    /// </summary>
    private List<Transaction> _replayedTransactions = [];
    private int _prefixLengthKeptByReplay;

    public ZabHistory(FilesNodeContext context, IReadOnlyList<byte[]> records)
    {
        _context = context;
        foreach (var record in records)
        {
            ApplyRecord(record);
        }

        _replayedTransactions = [];
    }

    private enum RecordKind : byte
    {
        AcceptEpoch = 1,
        Append,
        Commit,
        BeginReplay,
        AppendToReplay,
        AdoptReplay,
    }

    /// <summary>The last epoch that this server has accepted (f.p in the paper), or 0. Epochs start at 1.</summary>
    public long AcceptedEpoch { get; private set; }

    /// <summary>The epoch of the last leader whose history this server has adopted (f.a in the paper), or 0.</summary>
    public long CurrentEpoch { get; private set; }

    /// <summary>
    /// The higher of the accepted epoch and the epoch of the last transaction. The transaction's epoch can be higher
    /// after a history file was imported, because an import does not set the accepted epoch.
    /// </summary>
    public long HighestEpoch => Math.Max(AcceptedEpoch, _transactions is [.., var last] ? last.Zxid.Epoch : 0);

    /// <summary>All logged transactions. The first <see cref="CommittedCount"/> of them are committed.</summary>
    public IReadOnlyList<Transaction> Transactions => _transactions;

    public int CommittedCount { get; private set; }

    /// <summary>The ID of this server's cluster, or 0 until the server has committed a client's transaction.</summary>
    /// <remarks>
    /// The cluster ID is the request ID of the first committed transaction, not counting imported transactions. That
    /// request ID is random, and all servers of the cluster already agree on it. The first leader cannot simply choose
    /// an ID, because a bootstrap that fails halfway could leave the servers with different IDs.
    /// </remarks>
    public long ClusterId { get; private set; }

    /// <summary>
    /// How many times this server has discarded transactions from a history file in favor of a leader's history.
    /// </summary>
    public int ImportedHistoryDiscardCount { get; private set; }

    /// <summary>
    /// How recent the history is: the current epoch, and the number of transactions logged in that epoch.
    /// </summary>
    /// <remarks>
    /// The Zab paper compares histories by their current epoch and then by their last zxid. This position gives the
    /// same order, because all servers in an epoch started that epoch with the same history. An imported history always
    /// has the current epoch 0, so it never outranks the history of a running cluster.
    /// </remarks>
    public Zxid Position
    {
        get
        {
            if (CurrentEpoch == 0)
            {
                return new Zxid(0, _transactions.Count);
            }

            var last = _transactions.Count > 0 ? _transactions[^1].Zxid : default;
            return new Zxid(CurrentEpoch, last.Epoch == CurrentEpoch ? last.Counter + 1 : 0);
        }
    }

    /// <summary>
    /// Returns the checksum of the first <paramref name="count"/> transactions, or null if the history is shorter than
    /// that.
    /// </summary>
    public ulong? GetPrefixChecksum(int count) => count < _prefixChecksums.Count ? _prefixChecksums[count] : null;

    public void AcceptEpoch(long epoch) => PersistAndApplyRecord(RecordKind.AcceptEpoch, epoch);

    public void Append(Transaction transaction) => PersistAndApplyRecord(RecordKind.Append, transaction);

    /// <summary>Marks the first <paramref name="count"/> transactions as committed.</summary>
    public void Commit(int count)
    {
        if (count > CommittedCount)
        {
            PersistAndApplyRecord(RecordKind.Commit, count);
        }
    }

    /// <summary>
    /// Prepares to receive a new history. The new history will consist of this server's first
    /// <paramref name="prefixLength"/> transactions, followed by the received transactions.
    /// </summary>
    public void BeginReplay(int prefixLength) => PersistAndApplyRecord(RecordKind.BeginReplay, prefixLength);

    public void AppendToReplay(Transaction transaction) =>
        PersistAndApplyRecord(RecordKind.AppendToReplay, transaction);

    /// <summary>
    /// Switches to the history and epoch received from the leader. The switch is stored as one small journal record, so
    /// it is atomic even for a long history. A server that crashes earlier recovers its old history.
    /// </summary>
    public void AdoptReplay(long epoch) => PersistAndApplyRecord(RecordKind.AdoptReplay, epoch);

    private static Transaction ReadTransaction(ref ByteReader reader)
    {
        var zxid = new Zxid(reader.ReadVarInt64(), reader.ReadVarInt64());
        var command = new FileCommand(reader.ReadString(), reader.ReadString(), reader.ReadString());
        return new Transaction(zxid, command, RequestId: reader.ReadVarInt64());
    }

    private void PersistAndApplyRecord(RecordKind kind, long number)
    {
        _recordWriter.Clear();
        _recordWriter.WriteByte((byte)kind);
        _recordWriter.WriteVarInt64(number);
        PersistAndApply(_recordWriter.ToArray());
    }

    private void PersistAndApplyRecord(RecordKind kind, Transaction transaction)
    {
        _recordWriter.Clear();
        _recordWriter.WriteByte((byte)kind);
        WriteTransactionContent(transaction);
        _recordWriter.WriteVarInt64(transaction.RequestId);
        PersistAndApply(_recordWriter.ToArray());
    }

    /// <summary>
    /// Writes the zxid and the command of a transaction. The checksum covers only these fields, because a history file
    /// contains no other fields.
    /// </summary>
    private void WriteTransactionContent(Transaction transaction)
    {
        _recordWriter.WriteVarInt64(transaction.Zxid.Epoch);
        _recordWriter.WriteVarInt64(transaction.Zxid.Counter);
        _recordWriter.WriteString(transaction.Command.Operation);
        _recordWriter.WriteString(transaction.Command.FileName);
        _recordWriter.WriteString(transaction.Command.TextToAppend);
    }

    private void PersistAndApply(byte[] record)
    {
        _context.Effects.Persist(record);
        ApplyRecord(record);
    }

    private void ApplyRecord(byte[] record)
    {
        var reader = new ByteReader(record);
        switch ((RecordKind)reader.ReadByte())
        {
            case RecordKind.AcceptEpoch:
                AcceptedEpoch = reader.ReadVarInt64();
                break;
            case RecordKind.Append:
                AddTransactionAndChecksum(ReadTransaction(ref reader));
                break;
            case RecordKind.Commit:
                ApplyCommitRecord(count: (int)reader.ReadVarInt64());
                break;
            case RecordKind.BeginReplay:
                _prefixLengthKeptByReplay = (int)reader.ReadVarInt64();
                _replayedTransactions = [];
                break;
            case RecordKind.AppendToReplay:
                _replayedTransactions.Add(ReadTransaction(ref reader));
                break;
            case RecordKind.AdoptReplay:
                ApplyAdoptReplay(epoch: reader.ReadVarInt64());
                break;
            default:
                throw new InvalidOperationException(
                    $"The journal contains a record of the type {record[0]}, which is unknown to this version of "
                        + "Ordo. Run the version that wrote the data directory."
                );
        }
    }

    private void ApplyCommitRecord(int count)
    {
        for (var index = CommittedCount; index < count && ClusterId == 0; index++)
        {
            ClusterId = _transactions[index].RequestId; // Imported transactions have the request ID 0.
        }

        CommittedCount = count;
    }

    private void ApplyAdoptReplay(long epoch)
    {
        if (_prefixLengthKeptByReplay < CommittedCount)
        {
            CommittedCount = _prefixLengthKeptByReplay;
            ImportedHistoryDiscardCount++;
        }

        var discardedCount = _transactions.Count - _prefixLengthKeptByReplay;
        _transactions.RemoveRange(_prefixLengthKeptByReplay, discardedCount);
        _prefixChecksums.RemoveRange(_prefixLengthKeptByReplay + 1, discardedCount);
        _replayedTransactions.ForEach(AddTransactionAndChecksum);
        _replayedTransactions = [];
        AcceptedEpoch = epoch;
        CurrentEpoch = epoch;
    }

    private void AddTransactionAndChecksum(Transaction transaction)
    {
        _recordWriter.Clear();
        WriteTransactionContent(transaction);
        _prefixChecksums.Add(Hash64.Compute(_recordWriter.WrittenSpan, seed: _prefixChecksums[^1]));
        _transactions.Add(transaction);
    }
}
