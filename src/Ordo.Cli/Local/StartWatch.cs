using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// Tells when the cluster can be used: a majority is ready, and every other member has ended or is late.
/// </summary>
internal sealed class StartWatch(
    IReadOnlyList<MemberEntry> members,
    Func<MemberEntry, CancellationToken, Task> untilReady,
    IUpReport report
)
{
    /// <summary>Who is not ready by then is late.</summary>
    private static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<int, TaskCompletionSource> _ends = new(
        members.Select(member =>
            KeyValuePair.Create(member.Id, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
        )
    );

    /// <summary>A member has ended: nobody needs to wait for it.</summary>
    public void Ended(MemberEntry member) => _ends[member.Id].TrySetResult();

    /// <summary>Returns when all are ready, or when all shall stop. Late members are told one by one.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var starts = members.ToDictionary(member => member, member => untilReady(member, stop));
        try
        {
            await SettledAsync(starts, stop);
            var late = starts.Where(start => !start.Value.IsCompleted).Select(start => start.Key).ToList();
            report.Ready([.. members.Except(late)], late);
            await Task.WhenAll(
                late.Select(async member =>
                {
                    await starts[member];
                    report.Joined(member);
                })
            );
        }
        catch (OperationCanceledException)
        {
            // Stopped before all were ready.
        }
    }

    /// <summary>Waits until it is worth while to tell.</summary>
    private async Task SettledAsync(Dictionary<MemberEntry, Task> starts, CancellationToken stop)
    {
        var usual = Task.Delay(UsualStart, stop);
        await Task.WhenAll(starts.Select(start => Task.WhenAny(start.Value, _ends[start.Key.Id].Task, usual)));
        var isTold = false;
        while (starts.Values.Count(start => start.IsCompletedSuccessfully) <= members.Count / 2)
        {
            var missing = starts.Where(start => !start.Value.IsCompleted).ToList();

            // That a member has ended is told elsewhere.
            var late = missing
                .Where(start => !_ends[start.Key.Id].Task.IsCompleted)
                .Select(start => start.Key.Id)
                .ToList();
            if (!isTold && late.Count > 0)
            {
                ErrorLine.Tell($"not ready yet: member {string.Join(", ", late)}");
                isTold = true;
            }

            // When all was stopped meanwhile, these tasks say so.
            await (
                missing.Count > 0
                    ? await Task.WhenAny(missing.Select(start => start.Value))
                    : Task.WhenAll(starts.Values)
            );
        }
    }
}
