using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Local;

/// <summary>Sends the request of <c>ordo cluster init</c> to a local cluster that needs it.</summary>
internal static class LocalClusterInitializer
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Runs a cluster, and initializes it meanwhile. A failed initialization cancels the run.</summary>
    /// <exception cref="CommandException">The run or the initialization failed.</exception>
    public static async Task RunAsync(
        LocalClusterDirectory folder,
        Func<CancellationToken, Task> run,
        CancellationToken stop
    )
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = run(cancellation.Token);
        var initializing = folder.NeedsInitialization
            ? InitializeAsync(folder, cancellation.Token)
            : Task.CompletedTask;
        await Task.WhenAny(running, initializing);
        if (!initializing.IsCompletedSuccessfully)
        {
            await cancellation.CancelAsync();
        }

        await Task.WhenAll(running, initializing);
    }

    private static async Task InitializeAsync(LocalClusterDirectory folder, CancellationToken stop)
    {
        var member = folder.ClusterFile.Members[0];
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [$"{member.UrlHost}:{member.ApiPort}"],
                Token = folder.LoadMemberOptions(member).FirstAdminToken,
                Timeout = Timeout,
            }
        );
        try
        {
            await client.Admin.InitializeClusterAsync(cancellationToken: stop);
        }
        catch (OperationCanceledException)
        {
            // The run has ended, and reports its own result.
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.AlreadyInitialized)
        {
            // The members have completed the attempt of an interrupted run.
        }
        catch (OrdoException failure)
        {
            throw RequestFailedException.From(
                failure,
                $"Cannot initialize the cluster of '{folder.ConfigPath}'. {failure.Message}"
            );
        }
    }
}
