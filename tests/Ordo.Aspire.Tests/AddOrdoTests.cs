using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Aspire.Tests;

/// <summary>Checks the application model, without starting a process.</summary>
public sealed class AddOrdoTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestClock _clock = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Default_ports_depend_only_on_the_name()
    {
        var builder = CreateBuilder();

        Assert.Equal([29410], GetPorts(builder.AddOrdo("audit", members: 1)));
        Assert.Equal([7410, 7420, 7430], GetPorts(builder.AddOrdo("ordo")));
    }

    [Fact]
    public void Clusters_with_overlapping_ports_are_rejected()
    {
        var builder = CreateBuilder();
        builder.AddOrdo("ordo");

        var error = Assert.Throws<ArgumentException>(() => builder.AddOrdo("audit", basePort: 7420));

        Assert.Contains("'audit' and the resource 'ordo' both use port 7430", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dotnet-tools.json")]
    [InlineData(".config/dotnet-tools.json")]
    public void A_local_tool_in_a_parent_directory_is_used(string manifest)
    {
        Directory.CreateDirectory(_folder[".config"]);
        File.WriteAllText(_folder[manifest], """{ "tools": { "ordo.cli": { "commands": ["ordo"] } } }""");

        Assert.Equal("dotnet", CreateBuilder().AddOrdo("ordo").Resource.Command);
    }

    [Fact]
    public async Task A_missing_program_prevents_the_start()
    {
        var cluster = CreateBuilder().AddOrdo("ordo", programPath: "../missing");

        Assert.Contains(
            $"not found at '{_folder["missing"]}'",
            await GetStartErrorAsync(cluster),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_port_in_use_prevents_the_start()
    {
        var port = TestPortAllocator.AllocateTcp();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var cluster = CreateBuilder()
            .AddOrdo("ordo", members: 1, basePort: port - 10, programPath: Environment.ProcessPath);

        var error = await _clock.AdvanceUntilAsync(GetStartErrorAsync(cluster), step: TimeSpan.FromSeconds(1));

        Assert.True(_clock.Elapsed >= TimeSpan.FromSeconds(5), "The previous run had too little time to stop.");
        Assert.Contains($"port {port}", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Publishing_replaces_the_cluster_with_a_supplied_connection_string()
    {
        var builder = CreateBuilder("--operation", "publish", "--ConnectionStrings:ordo", "https://a:7410");

        var connectionString = builder.AddOrdo("ordo").Resource.ConnectionStringExpression;

        Assert.IsType<ParameterResource>(Assert.Single(builder.Resources), exactMatch: false);
        Assert.Equal("https://a:7410", await connectionString.GetValueAsync(TestContext.Current.CancellationToken));
    }

    private static IEnumerable<int?> GetPorts(IResourceBuilder<OrdoResource> cluster) =>
        cluster.Resource.Annotations.OfType<EndpointAnnotation>().Select(endpoint => endpoint.Port);

    private async Task<string> GetStartErrorAsync(IResourceBuilder<OrdoResource> cluster)
    {
        await using var services = new ServiceCollection().AddSingleton<TimeProvider>(_clock).BuildServiceProvider();
        var starting = new BeforeResourceStartedEvent(cluster.Resource, services);
        var error = await Assert.ThrowsAsync<DistributedApplicationException>(() =>
            cluster.ApplicationBuilder.Eventing.PublishAsync(starting, TestContext.Current.CancellationToken)
        );
        return error.Message;
    }

    private IDistributedApplicationBuilder CreateBuilder(params string[] arguments) =>
        DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions
            {
                Args = [.. arguments, "--hostBuilder:reloadConfigOnChange=false"],
                ProjectDirectory = Directory.CreateDirectory(_folder["AppHost"]).FullName,
                DisableDashboard = true,
            }
        );
}
