namespace Ordo.Systems.FileSystem.Core;

// How a change reaches every server. This is the broadcast phase of Zab, from Junqueira, Reed and Serafini, "Zab:
// High-performance broadcast for primary-backup systems", DSN 2011.
//
//   1. The server that a client has called forwards the change to the leader.   FollowerBroadcast.Forward
//   2. The leader numbers the change and proposes it to all followers.          LeaderBroadcast.Propose
//   3. Each follower logs the proposal on disk and acknowledges it.             FollowerBroadcast.TryLog
//   4. When a quorum has acknowledged it, the leader sends a commit to all.     LeaderBroadcast.OnAck
//   5. Each follower commits the change.                                        FollowerBroadcast.TryCommit
//
// FilesNode then applies the change to the files, and the server of step 1 answers its client. Every server is a
// follower, including the one that leads. ZabLeader.cs describes the recovery that follows an election and precedes
// this phase.

/// <summary>The leader's part of the broadcast.</summary>
internal sealed class LeaderBroadcast(LeaderState leader, ZabHistory ownHistory)
{
    /// <summary>
    /// The maximum number of proposals that may await their commit. The leader drops further requests, so their clients
    /// time out and get the error OUTCOME UNKNOWN.
    /// </summary>
    private const int MaxUncommittedTransactions = 16 * 1024;

    private readonly List<Transaction> _transactions = [.. ownHistory.Transactions];
    private readonly int _initialHistoryLength = ownHistory.Transactions.Count;

    /// <summary>The transactions that this leader started with, followed by those that it has proposed.</summary>
    public IReadOnlyList<Transaction> Transactions => _transactions;

    public int CommittedCount { get; private set; } = ownHistory.CommittedCount;

    /// <summary>Step 2: gives a change the next position in the total order, and proposes it.</summary>
    public void Propose(TransactionRequest request)
    {
        if (_transactions.Count - CommittedCount >= MaxUncommittedTransactions)
        {
            return;
        }

        var zxid = new Zxid(leader.Epoch, Counter: _transactions.Count - _initialHistoryLength);
        var transaction = new Transaction(zxid, request.Command, request.RequestId);
        _transactions.Add(transaction);
        SendToFollowers(new TransactionProposal(transaction));
    }

    /// <summary>Step 4: counts an acknowledgment. Followers log in order, so it covers earlier proposals too.</summary>
    public void OnAck(FollowerSession follower, Zxid zxid)
    {
        follower.DurableTransactionCount = _initialHistoryLength + (int)zxid.Counter + 1;
        AdvanceCommit();
    }

    /// <summary>Commits, in order, every transaction that a quorum has logged.</summary>
    public void AdvanceCommit()
    {
        while (leader.HasSynchronizedQuorum(follower => follower.DurableTransactionCount > CommittedCount))
        {
            SendToFollowers(new TransactionCommit(_transactions[CommittedCount]));
            CommittedCount++;
        }
    }

    /// <summary>Sends a message to the followers that have been sent all earlier transactions.</summary>
    private void SendToFollowers(LeaderMessage message) =>
        leader.SendToFollowers(message, minimumStage: FollowerStage.NewLeaderProposed);
}

/// <summary>A follower's part of the broadcast.</summary>
internal sealed class FollowerBroadcast(FilesNodeContext context, ZabHistory history, int leaderNumber)
{
    /// <summary>Step 1: asks the leader to order a client's change.</summary>
    public void Forward(FileCommand command, long requestId) =>
        context.Send(leaderNumber, new TransactionRequest(command, requestId));

    /// <summary>Step 3: logs a proposal. The host flushes the log before it sends the acknowledgment.</summary>
    /// <returns>False if the proposal is not the next one in the order.</returns>
    public bool TryLog(Transaction transaction)
    {
        if (transaction.Zxid != history.Position)
        {
            return false;
        }

        history.Append(transaction);
        context.Print($"FOLLOWER: Acknowledging transaction {transaction.Command}");
        context.Send(leaderNumber, new TransactionAck(transaction.Zxid));
        return true;
    }

    /// <summary>Step 5: commits the first uncommitted transaction.</summary>
    /// <returns>False if the commit skips a transaction.</returns>
    public bool TryCommit(Transaction transaction)
    {
        var next = history.CommittedCount;
        if (next < history.Transactions.Count && history.Transactions[next].Zxid == transaction.Zxid)
        {
            history.Commit(next + 1);
            context.Print($"SERVER: COMMITTING CHANGES {transaction.Zxid}: {transaction.Command}");
            return true;
        }

        // A repeated commit is harmless. The previous leader may already have sent it.
        var skipsTransaction = next == 0 || transaction.Zxid > history.Transactions[next - 1].Zxid;
        return !skipsTransaction;
    }
}
