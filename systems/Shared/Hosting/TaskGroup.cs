namespace Ordo.Systems.Shared.Hosting;

/// <summary>Runs loops that depend on each other.</summary>
internal static class TaskGroup
{
    /// <summary>
    /// Runs all loops until one of them ends, and then cancels the others. If the first loop to end failed, its
    /// exception is rethrown.
    /// </summary>
    /// <remarks>The loops start in order. If a loop fails synchronously, the remaining loops do not start.</remarks>
    public static async Task RunUntilAnyEndsAsync(
        IReadOnlyList<Func<CancellationToken, Task>> loops,
        CancellationToken stop
    )
    {
        using var group = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<Task> tasks = [];
        foreach (var loop in loops)
        {
            tasks.Add(loop(group.Token));
            if (tasks[^1].IsCompleted)
            {
                break;
            }
        }

        var first = await Task.WhenAny(tasks);
        await group.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }
}
