using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Cli.Bench;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Embedded;

namespace Ordo.Benchmarks;

/// <summary>
/// Requests IDs from an in-process member hosted by <c>AddOrdoMember()</c>, without using the network.
/// </summary>
internal sealed class EmbeddedMemberWorkload : IBenchmarkWorkload, IAsyncDisposable
{
    private readonly IHost _host;
    private readonly IOrdoClient _client;
    private ISequence _sequence;
    private int _runCount;

    private EmbeddedMemberWorkload(IHost host)
    {
        _host = host;
        _client = host.Services.GetRequiredService<IOrdoClient>();
        _sequence = _client.GetSequence("bench");
    }

    /// <inheritdoc/>
    public int MemberCount => 1;

    /// <summary>Starts the member with its data under the given directory.</summary>
    /// <exception cref="CommandException">The member failed to start.</exception>
    public static async Task<EmbeddedMemberWorkload> StartAsync(string directory, CancellationToken stop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings
            {
                ContentRootPath = directory,
                EnvironmentName = Environments.Development,
            }
        );
        builder.AddOrdoMember();
        var host = builder.Build();
        try
        {
            await host.StartAsync(stop);
            return new EmbeddedMemberWorkload(host);
        }
        catch (Exception failure) when (failure is ServerStartException or MemberStoppedException)
        {
            host.Dispose();
            throw new CommandException(failure.Message);
        }
    }

    /// <inheritdoc/>
    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    /// <inheritdoc/>
    public void RestartIdNumberingForNewRun() => _sequence = _client.GetSequence($"bench-{++_runCount}");

    /// <inheritdoc/>
    public ValueTask<long> RequestIdsAsync(int member) => _sequence.NextAsync();

    /// <inheritdoc/>
    public MemberResourceUsage GetTotalMemberResourceUsage() => default;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
