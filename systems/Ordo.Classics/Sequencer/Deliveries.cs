namespace Ordo.Classics.Sequencer;

/// <summary>How far each server has delivered, and the ids that wait until all that live have them.</summary>
internal sealed class Deliveries(int servers)
{
    private const long Down = long.MaxValue; // A server that is down holds nobody up.

    /// <summary>How long a server may take for an id before it counts as down (specs/s01 §5).</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly long[] _delivered = [.. Enumerable.Repeat(Down, servers)];
    private readonly PriorityQueue<TaskCompletionSource, long> _waiting = new();

    /// <summary>
    /// Ends when every server that lives has delivered the id. A slow one counts as down until it reports again.
    /// </summary>
    public async Task WaitAsync(long id)
    {
        try
        {
            await AllHave(id).WaitAsync(Limit);
        }
        catch (TimeoutException)
        {
            GiveUp(id);
        }
    }

    /// <summary>A server, counted from 0, has delivered everything up to this id, and lives.</summary>
    public void Report(int server, long id)
    {
        lock (_gate)
        {
            _delivered[server] = id;
            Release();
        }
    }

    /// <summary>A server is gone.</summary>
    public void Lose(int server) => Report(server, Down);

    private Task AllHave(long id)
    {
        lock (_gate)
        {
            if (_delivered.Min() >= id)
            {
                return Task.CompletedTask;
            }

            var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(all, id);
            return all.Task;
        }
    }

    private void GiveUp(long id)
    {
        lock (_gate)
        {
            for (var server = 0; server < _delivered.Length; server++)
            {
                _delivered[server] = _delivered[server] < id ? Down : _delivered[server];
            }

            Release();
        }
    }

    private void Release()
    {
        var all = _delivered.Min();
        while (_waiting.TryPeek(out var waiting, out var id) && id <= all)
        {
            _waiting.Dequeue();
            waiting.SetResult();
        }
    }
}
