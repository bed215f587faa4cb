using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Proposes the deletion of empty containers and expired TTL nodes.</summary>
/// <remarks>
/// The state machine decides which nodes are due, by the cluster time of the command. That time advances only with
/// commands, so a sweep is proposed whenever any node is waiting. Every member does this, and extra sweeps are
/// harmless.
/// </remarks>
internal static class TreeSweeper
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Runs until the member has stopped.</summary>
    public static async Task RunAsync(MemberHost host, TimeSpan interval)
    {
        while (await Task.WhenAny(host.StopReasonTask, Task.Delay(interval)) != host.StopReasonTask)
        {
            var shouldSweep = await IsTrueAsync(state => state.Tree.NextSweepAtMs is not null);
            while (shouldSweep)
            {
                // One command deletes a limited number of nodes, so continue until no node is overdue.
                var outcome = await host.SubmitAsync(
                    Principal.System,
                    new SweepTreeCommand(),
                    session: null,
                    RequestTimeout
                );
                shouldSweep =
                    outcome.Failure is null
                    && await IsTrueAsync(state => state.Tree.NextSweepAtMs <= state.ClusterTimeMs);
            }
        }

        async Task<bool> IsTrueAsync(Func<IStateView, bool> condition) =>
            (await host.ReadAsync(condition, local: true, RequestTimeout)).Value;
    }
}
