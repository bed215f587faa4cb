using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>The configuration of one <see cref="FilesNode"/>.</summary>
/// <param name="OwnServerNumber">The number of this server.</param>
/// <param name="ServerNumbers">The numbers of all servers.</param>
/// <param name="RequestAndSessionIdSeed">
/// A large random number that is chosen at every start. Request IDs and session IDs count up from this number. That
/// keeps the IDs unique across servers and restarts, with no need to store a counter.
/// </param>
internal sealed record FilesNodeOptions(
    int OwnServerNumber,
    IReadOnlyList<int> ServerNumbers,
    long RequestAndSessionIdSeed
)
{
    /// <summary>
    /// How many bytes of history the leader sends to a follower before waiting for an acknowledgment.
    /// </summary>
    public int ReplayWindowBytes { get; init; } = 256 * 1024;
}

/// <summary>
/// One server of the replicated file system. The server runs the Zab follower role, and also the leader role if it wins
/// the <see cref="BullyElection"/>. It applies committed transactions to the files and answers clients.
/// </summary>
internal sealed class FilesNode : INode<Message>
{
    /// <summary>
    /// How long the server waits for a client's write to commit. Clients expect a response within five seconds.
    /// </summary>
    public static readonly TimeSpan WriteCommitTimeout = TimeSpan.FromSeconds(4);

    public const int MaxPendingClientWrites = 1024;

    private const int MaxPendingClientReads = 1024;

    private readonly FilesNodeOptions _options;
    private readonly FilesNodeContext _context;
    private readonly ZabHistory _history;
    private readonly BullyElection _election;

    /// <summary>The client writes that have not committed yet, by request ID. The oldest comes first.</summary>
    private readonly SortedList<long, PendingClientWrite> _pendingClientWrites = [];

    /// <summary>The reads of missing files that wait until this server has caught up. The oldest comes first.</summary>
    private readonly Queue<PendingClientRead> _pendingClientReads = [];

    private ZabLeader? _leaderRole;
    private ZabFollower? _followerRole;
    private InMemoryFileSystem _fileSystem = new();
    private int _appliedTransactionCount;

    /// <summary>
    /// The value of <see cref="ZabHistory.ImportedHistoryDiscardCount"/> when this server last rebuilt its files. If
    /// that count changes, a leader has replaced the history, and the server rebuilds the files again.
    /// </summary>
    private int? _appliedHistoryResetCount;
    private long _nextRequestOrSessionId;

    public FilesNode(FilesNodeOptions options, IReadOnlyList<byte[]> records)
    {
        _options = options;
        _context = new FilesNodeContext(options.OwnServerNumber, options.ServerNumbers);
        _history = new ZabHistory(_context, records);
        _election = new BullyElection(_context, _history);
        _nextRequestOrSessionId = options.RequestAndSessionIdSeed + 1;
    }

    /// <summary>Whether this server may import a history file, which lists committed transactions as text.</summary>
    /// <remarks>
    /// A history file does not record which epochs a server has accepted or which proposals it has acknowledged. An
    /// import could therefore undo those promises, so it is allowed only on a server that has never accepted an epoch.
    /// The import does not make the server count toward the quorum of an existing cluster.
    /// </remarks>
    public bool CanImportHistory => _history.AcceptedEpoch == 0;

    /// <summary>The contents of a history file for <see cref="Start"/> to import, or null.</summary>
    public IReadOnlyList<Transaction>? HistoryToImport { private get; set; }

    public Instant NextTickAt =>
        Instant.Min(
            Instant.Min(
                Instant.Min(_election.NextTickAt, NextReadDeadline),
                _pendingClientWrites.Count > 0 ? _pendingClientWrites.Values[0].Deadline : Instant.DistantFuture
            ),
            Instant.Min(
                _leaderRole?.NextTickAt ?? Instant.DistantFuture,
                _followerRole?.NextTickAt ?? Instant.DistantFuture
            )
        );

    private Instant NextReadDeadline =>
        _pendingClientReads.TryPeek(out var read) ? read.Deadline : Instant.DistantFuture;

    private bool IsCaughtUp => _followerRole is { IsCaughtUp: true };

    public void Start(Instant now, Effects<Message> effects)
    {
        _context.BeginStep(now, effects);
        if (HistoryToImport is { } imported)
        {
            ImportHistory(imported);
        }

        _election.ScheduleElection();
        EndStep();
    }

    public void Receive(Address from, Message message, Instant now, Effects<Message> effects)
    {
        _context.BeginStep(now, effects);
        if (message is ClientRequest request)
        {
            OnClientRequest(from, request.Command);
        }
        else
        {
            DispatchMessage((int)from.Number, message);
        }

        EndStep();
    }

    public void OnDisconnected(Address peer, Instant now, Effects<Message> effects)
    {
        _context.BeginStep(now, effects);
        _leaderRole?.OnDisconnected((int)peer.Number);
        _election.OnDisconnected((int)peer.Number);
        EndStep();
    }

    public void Tick(Instant now, Effects<Message> effects)
    {
        _context.BeginStep(now, effects);
        _election.Tick();
        _followerRole?.Tick();
        if (_leaderRole is not null && _leaderRole.NextTickAt <= now)
        {
            _leaderRole.Tick();

            // Keep announcing this leader to the disconnected servers, so that they find it when a network partition
            // ends.
            foreach (var server in _leaderRole.DisconnectedPeers)
            {
                _election.SendCoordinatorMessage(server);
            }
        }

        FailExpiredRequests();
        EndStep();
    }

    public IReadOnlyList<string> DescribeState() =>
        [
            _election.LeaderNumber is { } leader ? $"leader is {leader}" : "no leader",
            $"epoch {_history.AcceptedEpoch}",
            $"logged {_history.Transactions.Count}",
            $"committed {_history.CommittedCount}",
        ];

    private void ImportHistory(IReadOnlyList<Transaction> transactions)
    {
        if (!CanImportHistory)
        {
            throw new InvalidOperationException("A server that has joined a cluster cannot import a history.");
        }

        _history.BeginReplay(prefixLength: 0);
        foreach (var transaction in transactions)
        {
            _history.AppendToReplay(transaction);
        }

        _history.AdoptReplay(epoch: 0);
        _history.Commit(transactions.Count);
        _context.Print($"SERVER: Loaded {transactions.Count} transactions from the given history file.");
    }

    private void DispatchMessage(int sender, Message message)
    {
        switch (message)
        {
            case ElectionMessage electionMessage:
                _election.Receive(electionMessage);
                break;
            case FollowerMessage followerMessage:
                _leaderRole?.Receive(sender, followerMessage);
                break;
            case LeaderMessage leaderMessage when _followerRole?.LeaderNumber == sender:
                _followerRole.Receive(leaderMessage);
                if (message is NewLeaderCommit && _followerRole is { CanForwardRequests: true, FailureReason: null })
                {
                    _election.MarkLeaderEstablished();
                    ForwardPendingRequests(_followerRole);
                }

                break;
        }
    }

    private void EndStep()
    {
        UpdateRoles();
        while (_context.LoopbackQueue.TryDequeue(out var message))
        {
            DispatchMessage(_context.OwnServerNumber, message);
            UpdateRoles();
        }

        ApplyCommitted();
        while (_pendingClientReads.Count > 0 && (IsCaughtUp || NextReadDeadline <= _context.Now))
        {
            var read = _pendingClientReads.Dequeue();
            RespondToRead(read.Client, read.FileName);
        }
    }

    /// <summary>
    /// Starts an election if this server can no longer lead or follow. If the leader has changed, replaces this
    /// server's <see cref="ZabLeader"/> and <see cref="ZabFollower"/>.
    /// </summary>
    private void UpdateRoles()
    {
        if (_leaderRole?.ResignationReason is { } resignation)
        {
            _context.Print($"LEADER: Resigning, because {resignation}");
            _election.ScheduleElection();
        }
        else if (_followerRole?.FailureReason is { } failure)
        {
            _context.Print($"FOLLOWER: Leaving leader {_followerRole.LeaderNumber}, because {failure}");
            _election.ScheduleElection();
        }

        if (_election.LeaderNumber == _followerRole?.LeaderNumber)
        {
            return;
        }

        _context.LoopbackQueue.Clear();
        _leaderRole =
            _election.LeaderNumber == _context.OwnServerNumber
                ? new ZabLeader(_context, _history, _options.ReplayWindowBytes)
                : null;
        _followerRole = _election.LeaderNumber is { } winner
            ? new ZabFollower(_context, _history, winner, sessionId: _nextRequestOrSessionId++)
            : null;
        _followerRole?.SendFollowerInfo();
    }

    private void OnClientRequest(Address client, FileCommand command)
    {
        if (!command.IsWrite)
        {
            OnClientRead(client, command.FileName);
            return;
        }

        if (_pendingClientWrites.Count >= MaxPendingClientWrites)
        {
            Respond(client, $"    SERVER: ERROR: TOO MANY PENDING COMMANDS, '{command}' NOT COMMITTED\n");
            return;
        }

        var request = new PendingClientWrite(
            _nextRequestOrSessionId++,
            client,
            command,
            _context.Now + WriteCommitTimeout
        );
        _pendingClientWrites.Add(request.Id, request);
        if (_followerRole is { CanForwardRequests: true })
        {
            ForwardRequest(_followerRole, request);
        }
    }

    private void OnClientRead(Address client, string file)
    {
        if (CanAnswerRead(file) || _pendingClientReads.Count >= MaxPendingClientReads)
        {
            RespondToRead(client, file);
        }
        else
        {
            _pendingClientReads.Enqueue(new PendingClientRead(client, file, _context.Now + WriteCommitTimeout));
        }
    }

    /// <summary>A server that is catching up cannot know that a file does not exist.</summary>
    private bool CanAnswerRead(string file) => IsCaughtUp || _fileSystem.Contains(file);

    private void RespondToRead(Address client, string file) =>
        Respond(
            client,
            CanAnswerRead(file)
                ? _fileSystem.ReadFile(file)
                : $"    SERVER: ERROR: NOT SYNCHRONIZED, CANNOT READ '{file}' YET\n"
        );

    /// <summary>
    /// Forwards pending client writes to the new leader, even if they were already sent to an earlier leader.
    /// </summary>
    /// <remarks>
    /// No write is applied twice. This server has just adopted the new leader's history, and so has a quorum. If a
    /// write is in that history, this method skips it. Otherwise, the copy sent earlier can never commit.
    /// </remarks>
    private void ForwardPendingRequests(ZabFollower follower)
    {
        var loggedIds = _history
            .Transactions.Skip(_appliedTransactionCount)
            .Select(logged => logged.RequestId)
            .ToHashSet();
        foreach (var request in _pendingClientWrites.Values.Where(request => !loggedIds.Contains(request.Id)))
        {
            ForwardRequest(follower, request);
        }
    }

    private static void ForwardRequest(ZabFollower follower, PendingClientWrite request)
    {
        request.WasForwardedToLeader = true;
        follower.Forward(request.Command, request.Id);
    }

    private void FailExpiredRequests()
    {
        while (
            _pendingClientWrites.Count > 0
            && _pendingClientWrites.Values[0] is var request
            && request.Deadline <= _context.Now
        )
        {
            _pendingClientWrites.RemoveAt(0);
            Respond(
                request.Client,
                request.WasForwardedToLeader
                    ? $"    SERVER: ERROR: OUTCOME UNKNOWN, '{request.Command}'\n"
                    : $"    SERVER: ERROR: NO QUORUM, '{request.Command}' NOT COMMITTED\n"
            );
        }
    }

    /// <summary>
    /// Applies all newly committed transactions to the files. This happens in one step, so a client never reads a
    /// partly replayed history.
    /// </summary>
    private void ApplyCommitted()
    {
        var isRebuilt = _appliedHistoryResetCount != _history.ImportedHistoryDiscardCount;
        if (isRebuilt)
        {
            _fileSystem = new InMemoryFileSystem();
            _appliedTransactionCount = 0;
            _appliedHistoryResetCount = _history.ImportedHistoryDiscardCount;
        }
        else if (_appliedTransactionCount == _history.CommittedCount)
        {
            return;
        }

        var transactions = _history.Transactions.Take(_appliedTransactionCount.._history.CommittedCount).ToList();
        _appliedTransactionCount = _history.CommittedCount;
        _context.Effects.Send(Address.HostProcess, new TransactionsApplied(transactions, IsFullHistory: isRebuilt));
        foreach (var transaction in transactions)
        {
            var response = _fileSystem.ApplyCommand(transaction.Command);
            if (_pendingClientWrites.Remove(transaction.RequestId, out var request))
            {
                Respond(request.Client, response);
            }
        }
    }

    private void Respond(Address client, string text) => _context.Effects.Send(client, new ClientResponse(text));

    private sealed record PendingClientRead(Address Client, string FileName, Instant Deadline);

    private sealed record PendingClientWrite(long Id, Address Client, FileCommand Command, Instant Deadline)
    {
        /// <summary>Whether any leader may have received the request.</summary>
        public bool WasForwardedToLeader { get; set; }
    }
}
