using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Systems.Hosting;

namespace Ordo.Systems;

/// <summary>The Ordo cluster that stores a system's state, either external or embedded in this process.</summary>
public sealed class BackingCluster : IAsyncDisposable
{
    private readonly IHost? _embeddedMemberHost;

    private BackingCluster(IOrdoClient client, IHost? member) => (Client, _embeddedMemberHost) = (client, member);

    public IOrdoClient Client { get; }

    /// <summary>Uses a running cluster.</summary>
    /// <exception cref="CommandException">
    /// No member answers at the address within <paramref name="timeout"/>.
    /// </exception>
    public static async Task<BackingCluster> ConnectAsync(
        HostAndPort server,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var client = new OrdoClient(new OrdoClientOptions { Endpoints = [$"{server}"], Timeout = timeout });
        try
        {
            await client.DescribeClusterAsync(cancellation);
            return new BackingCluster(client, member: null);
        }
        catch (OrdoException) when (!cancellation.IsCancellationRequested)
        {
            await client.DisposeAsync();
            throw new CommandException(
                $"No cluster member responded at {server}. Check the address, or start a cluster with 'ordo up'."
            );
        }
    }

    /// <summary>Creates a client without checking that the cluster is running.</summary>
    /// <param name="endpoints">Member addresses, in the format of <see cref="OrdoClientOptions.Endpoints"/>.</param>
    public static BackingCluster ForEndpoints(IList<string> endpoints, TimeSpan timeout) =>
        new(new OrdoClient(new OrdoClientOptions { Endpoints = endpoints, Timeout = timeout }), member: null);

    /// <summary>
    /// Starts a member in this process, and creates its data directory if necessary. By default, the member forms a
    /// single-member cluster.
    /// </summary>
    /// <exception cref="CommandException">The directory is in use or cannot be used, or a port is taken.</exception>
    public static async Task<BackingCluster> StartEmbeddedAsync(
        Action<OrdoMemberOptions> configure,
        CancellationToken cancellation
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton<IHostLifetime, NoOpHostLifetime>();
        builder
            .Logging.AddSimpleConsole(console => console.SingleLine = true)
            .SetMinimumLevel(LogLevel.Error)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        builder.Services.Configure<ConsoleLoggerOptions>(console =>
            console.LogToStandardErrorThreshold = LogLevel.Trace
        );

        builder.AddOrdoMember(configure);
        var host = builder.Build();
        try
        {
            await host.StartAsync(cancellation);
            return new BackingCluster(host.Services.GetRequiredService<IOrdoClient>(), host);
        }
        catch (Exception failure)
            when (failure is MemberStoppedException or ServerStartException or ConfigurationException)
        {
            host.Dispose();
            throw new CommandException(failure.Message);
        }
    }

    /// <summary>Runs a service, and cancels it if the embedded member stops.</summary>
    /// <exception cref="CommandException">
    /// The member has stopped. It has logged the cause to standard error.
    /// </exception>
    public async Task RunServiceWhileMemberRunsAsync(Func<CancellationToken, Task> serve, CancellationToken stop)
    {
        var memberStopping = _embeddedMemberHost
            ?.Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping ?? CancellationToken.None;
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stop, memberStopping);
        try
        {
            await serve(linked.Token);
        }
        catch (OperationCanceledException)
            when (memberStopping.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            throw new CommandException("The embedded cluster member has stopped. See the errors above for the cause.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_embeddedMemberHost is null)
        {
            await Client.DisposeAsync();
            return;
        }

        await _embeddedMemberHost.StopAsync(CancellationToken.None);
        _embeddedMemberHost.Dispose();
    }
}
