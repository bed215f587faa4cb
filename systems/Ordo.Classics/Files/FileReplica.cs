using Ordo.Classics.Hosting;
using Ordo.Client;

namespace Ordo.Classics.Files;

/// <summary>
/// The files of one server (specs/s03 §6): it applies every change in the order of the topic, from the first one on.
/// </summary>
/// <remarks>The topic is the history: whoever comes late reads it from the beginning.</remarks>
internal sealed class FileReplica : IDisposable
{
    private const string NewLeader = "leader";
    private const string FromBefore = "history";

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    private readonly int _number;
    private readonly IOrdoClient _cluster;
    private readonly Action<string> _print;
    private readonly TopicServer<string> _changes;
    private readonly FileSystem _files = new();
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly StreamWriter _history;
    private long _before; // The offset up to which it only catches up.
    private string _leader = "";

    public FileReplica(int number, IOrdoClient cluster, Action<string> print)
    {
        (_number, _cluster, _print) = (number, cluster, print);
        _changes = new TopicServer<string>(cluster.Topic(FilesCommand.Topic), Deliver, print);
        _history = new StreamWriter(NewHistory) { AutoFlush = true };
    }

    private string History => $"server_{_number}.history";

    private string NewHistory => $"{History}.new";

    /// <summary>Keeps up with the others until told to stop.</summary>
    /// <param name="history">What to begin with, where nothing has been changed yet; may be empty.</param>
    /// <param name="leads">Whether the member of this server can lead the others.</param>
    /// <exception cref="OrdoHistoryGoneException">
    /// Somebody has removed changes from the topic, or all of it.
    /// </exception>
    public async Task RunAsync(IReadOnlyList<Transaction> history, bool leads, CancellationToken stop)
    {
        var topic = await _changes.JoinAsync(new TopicLimits(), stop);
        _before = topic.Last;
        if (_before == 0)
        {
            _caughtUp.TrySetResult();
        }

        await foreach (
            var ended in Task.WhenEach(
                _changes.FollowAsync(new TopicPlace(1, topic.Id), mayMiss: false, stop),
                BeginAsync(history, stop),
                leads ? WatchLeaderAsync(stop) : Task.CompletedTask
            )
        )
        {
            await ended;
        }
    }

    /// <summary>Has a change ordered, and gives the answer to it.</summary>
    public Task<string> ChangeAsync(FileCommand change) => _changes.AskAsync($"{change}");

    /// <summary>Reads what this server has, as soon as it has caught up.</summary>
    public async Task<string> ReadAsync(string file)
    {
        await _caughtUp.Task.WaitAsync(FilesCommand.Timeout);
        lock (_lock)
        {
            return _files.Read(file);
        }
    }

    public void Dispose() => _history.Dispose();

    /// <summary>
    /// Has the others take over a history from before, and puts the new history file in the place of the last one.
    /// </summary>
    private async Task BeginAsync(IReadOnlyList<Transaction> history, CancellationToken stop)
    {
        await _caughtUp.Task.WaitAsync(stop);
        while (history.Count > 0)
        {
            lock (_lock)
            {
                if (_files.IsChanged)
                {
                    _print("The given history is not used: the servers have changed files already.");
                    break;
                }
            }

            try
            {
                await _changes.AskAsync(string.Join('\n', [FromBefore, .. history]));
                break;
            }
            catch (OrdoException)
            {
                await Task.Delay(LookEvery, stop); // Taken twice, it is the same.
            }
        }

        File.Move(NewHistory, History, overwrite: true);
    }

    /// <summary>Takes what the servers have ordered; gives the answer for whoever asked for it.</summary>
    private string Deliver(TopicMessage message)
    {
        lock (_lock)
        {
            var isChange = FileCommand.TryParse(message.Text, out var change) && change.IsChange;
            var answer = isChange ? Commit(change!, message.Offset > _before) : Take(message.Text.Split('\n'));
            if (message.Offset == _before || (message.Offset > _before && !isChange))
            {
                TellLeader();
                _caughtUp.TrySetResult();
            }

            return answer;
        }
    }

    private string Commit(FileCommand change, bool isNews)
    {
        var (transaction, answer) = _files.Apply(change);
        _history.WriteLine(transaction);
        if (isNews)
        {
            _print($"SERVER: COMMITTING CHANGES ({transaction.Epoch},{transaction.Counter}): {transaction.Command}");
        }

        return answer;
    }

    private string Take(string[] lines)
    {
        if (lines[0] == FromBefore)
        {
            var history = lines.Skip(1).Select(Transaction.Parse).OfType<Transaction>().ToList();
            if (_files.TryRestore(history))
            {
                _history.BaseStream.SetLength(0);
                history.ForEach(_history.WriteLine);
            }
        }
        else if (lines[0].Split(' ') is [NewLeader, var number])
        {
            _leader = number;
            _files.BeginEpoch();
        }

        return "";
    }

    private void TellLeader()
    {
        if (_leader.Length > 0)
        {
            _print(_leader == $"{_number}" ? "I AM THE LEADER" : "I AM NOT THE LEADER");
            _print($"FOLLOWER: New leader is {_leader}");
        }
    }

    /// <summary>Tells the others when this server's member begins to lead them.</summary>
    private async Task WatchLeaderAsync(CancellationToken stop)
    {
        for (var told = 0L; ; await Task.Delay(LookEvery, stop))
        {
            try
            {
                var cluster = await _cluster.DescribeClusterAsync(stop);
                if (cluster.Leader == cluster.AnsweredBy && cluster.Term > told)
                {
                    await _changes.AskAsync($"{NewLeader} {_number}");
                    told = cluster.Term;
                }
            }
            catch (OrdoException)
            {
                // It is looked at again.
            }
        }
    }
}
