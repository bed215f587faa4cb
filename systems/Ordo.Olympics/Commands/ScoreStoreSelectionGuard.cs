using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Commands;

/// <summary>
/// Ensures that the front ends and the database server all keep the scores in the same store. The <c>--store</c> option
/// selects either files or the cluster's replicated state.
/// </summary>
/// <remarks>
/// The file store and the replicated store are independent. A server that used the wrong store would acknowledge
/// updates that the other servers never see. The cluster therefore records the store in use and the directory of the
/// score files. A server may switch the store under two conditions. It must use the recorded directory, because the
/// scores are transferred through those files. Also, no server may still be running with the old store.
/// </remarks>
/// <param name="store">The value of this server's <c>--store</c>.</param>
/// <param name="directory">The full path of its score files, or null if it has none.</param>
internal sealed class ScoreStoreSelectionGuard(ServerRegistry registry, string store, string? directory)
{
    private const double ServerPingTimeoutSeconds = 10;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Records in the cluster whether this server keeps the scores in files or in replicated state. Call this method
    /// before the server opens its port.
    /// </summary>
    /// <exception cref="CommandException">The system uses the other store, and switching is not safe.</exception>
    public async Task RegisterOrSwitchStoreAsync(ServerTier tier, CancellationToken stop)
    {
        var current = await SubmitChangeWithRetryAsync(
            new RegistryChange.SetScoreStoreKind(store, Expected: null),
            stop
        );
        if (current != store)
        {
            await SwitchStoreAsync(current, stop);
        }

        if (tier == ServerTier.Database)
        {
            await SubmitChangeWithRetryAsync(new RegistryChange.SetScoreDirectory(directory), stop);
        }
    }

    /// <summary>
    /// Waits until the cluster records a different store, and then throws. This stops a server that was paused or
    /// unreachable while the other servers switched stores.
    /// </summary>
    /// <exception cref="CommandException">The system has switched to the other store.</exception>
    public async Task ThrowWhenStoreSwitchesAsync(CancellationToken stop)
    {
        while (registry.Read(state => state.Store) == store)
        {
            await Task.Delay(CheckInterval, stop);
        }

        var current = registry.Read(state => state.Store);
        throw new CommandException(
            $"The other Olympics servers have switched to --store {current}, so this server is stopping. "
                + $"Restart it with --store {current}."
        );
    }

    private async Task SwitchStoreAsync(string? current, CancellationToken stop)
    {
        var mismatch = $"This system uses --store {current}, but this server was started with --store {store}.";
        var recorded = registry.Read(state => state.ScoreDirectory);
        if (directory is null || directory != recorded)
        {
            var steps = recorded is null
                ? $"first run all servers with --store {current} --files DIR, which saves the scores in DIR. "
                    + $"Then stop all servers, and restart them with --store {store} --files DIR"
                : $"stop all servers. When you restart them with --store {store}, add --files {recorded} so that "
                    + "they load the existing scores from that directory";
            throw new CommandException(
                $"{mismatch} Restart this server with --store {current}. If you want to switch the system to "
                    + $"--store {store} and keep its scores, {steps}."
            );
        }

        // Switch stores only if no other server is running. If one is running, it may already have made the same
        // switch. To find out, pass Expected: null. The command then changes nothing and returns the recorded store.
        var running = await FindRunningServerAsync(stop);
        var change = new RegistryChange.SetScoreStoreKind(store, Expected: running is null ? current : null);
        if (await SubmitChangeWithRetryAsync(change, stop) != store)
        {
            throw new CommandException(
                $"{mismatch} Restart this server with --store {current}. If you want to switch the system to "
                    + $"--store {store}, first stop all servers. The server at {running} is still running."
            );
        }
    }

    /// <summary>
    /// Returns the address of a running front end or database, or null. Each server is pinged, because the registry
    /// still lists servers as live if all of them were stopped at once.
    /// </summary>
    private async Task<string?> FindRunningServerAsync(CancellationToken stop)
    {
        using var peerClient = new HttpRpcClient(ServerPingTimeoutSeconds);
        var servers = registry.Read(state =>
            state.Servers.Values.Where(server => server.Tier != ServerTier.Dispatcher).ToList()
        );
        var responses = await Task.WhenAll(
            servers.Select(server => peerClient.CallAsync(server.Address, "ping", stop))
        );
        return servers.Where((_, index) => responses[index] is not null).FirstOrDefault()?.Address;
    }

    /// <summary>
    /// Submits a registry change, and retries until a quorum responds. Retrying is safe, because setting the store and
    /// setting the score directory are both idempotent.
    /// </summary>
    private async Task<string?> SubmitChangeWithRetryAsync(RegistryChange change, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await registry.SubmitChangeAsync(change).WaitAsync(stop);
            }
            catch (OrdoException failure) when (failure is not OrdoRejectedException)
            {
                StandardError.WriteLine(
                    "Cannot check yet which --store value the system uses. Waiting for a quorum of the "
                        + $"cluster members. The last attempt failed: {failure.Message}"
                );
                await Task.Delay(CheckInterval, stop);
            }
        }
    }
}
