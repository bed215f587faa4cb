using System.Net.Http.Json;
using System.Text.Json;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Ordo.Aspire.Tests;

/// <summary>Runs <c>samples/Shop.AppHost</c> with real processes.</summary>
[Part(TestPart.ThirdParty)]
[Kind(TestKind.Exclusive)]
public sealed class ShopAppHostTests : IAsyncLifetime
{
    private readonly TemporaryFolder _data = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(10));
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(40);
    private readonly int _shopPort = TestPortAllocator.AllocateTcp();
    private readonly TraceCollector _traces = new();

    public async ValueTask InitializeAsync() => await _traces.StartAsync(_timeout.Token);

    public async ValueTask DisposeAsync()
    {
        await _traces.DisposeAsync();
        _http.Dispose();
        _timeout.Dispose();
        _data.Dispose();
    }

    [Fact]
    public async Task The_cluster_issues_invoice_numbers_and_keeps_them_across_a_restart()
    {
        string number;
        await using (var app = await StartAsync(WaitLongerForNumbers))
        {
            await WaitUntilHealthyAsync(app, "shop");
            number = await PlaceOrderAsync();
            await Eventually.TrueAsync("the client and a member have exported spans", () =>
                _traces.HasReceived("Ordo.Client") && _traces.HasReceived("ordo.member")
            );
            Assert.False(_traces.HasReceived("GetCluster"), "A probe or a health check was traced.");

            var urls = Enumerable.Range(1, 3).Select(id => $"http://localhost:{_basePort + (10 * id)}");
            Assert.Equal(string.Join(',', urls), await app.GetConnectionStringAsync("ordo", _timeout.Token));
            var cluster = await WaitUntilHealthyAsync(app, "ordo");
            var console = Assert.Single(cluster.Urls, url => url.DisplayProperties.DisplayName == "Console");
            Assert.Equal(_basePort + 10, new Uri(console.Url).Port);
            await StopAsync(app, "ordo", "shop");
        }

        await using (var app = await StartAsync(ReplaceShopWithSecondCluster))
        {
            await WaitUntilHealthyAsync(app, "ordo");
            await WaitUntilHealthyAsync(app, "audit");

            var register = new Uri(app.GetEndpoint("ordo", "member-1"), "/v1/sequences/shop.acme.invoices/register");
            var entries = await ReadSuccessfulResponseAsync(_http.GetAsync(register, _timeout.Token));
            Assert.Contains(number, entries, StringComparison.Ordinal);
            await StopAsync(app, "ordo", "audit");
        }
    }

    private static void WaitLongerForNumbers(IDistributedApplicationBuilder builder) =>
        builder.CreateResourceBuilder<ProjectResource>("shop").WithEnvironment("Numbering__MaxWait", "00:01:00");

    private void ReplaceShopWithSecondCluster(IDistributedApplicationBuilder builder)
    {
        builder.Resources.Remove(builder.Resources.Single(resource => resource.Name == "shop"));
        builder.AddOrdo(
            "audit",
            members: 1,
            basePort: TestPortAllocator.AllocateTcpRange(20),
            dataDirectory: _data["audit"],
            programPath: Repository.OrdoExecutablePath
        );
    }

    private async Task<DistributedApplication> StartAsync(Action<IDistributedApplicationBuilder> configure)
    {
        string[] arguments =
        [
            $"--DataDirectory={_data.Path}",
            $"--BasePort={_basePort}",
            $"--ShopPort={_shopPort}",
            $"--ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL={_traces.Url}",
            "--DcpPublisher:RandomizePorts=false",
        ];
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.Shop_AppHost>(
            arguments,
            _timeout.Token
        );
        builder.Services.AddLogging(logging => logging.AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None));
        configure(builder);
        var app = await builder.BuildAsync(_timeout.Token);
        try
        {
            await app.StartAsync(_timeout.Token);
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the AppHost, and checks that it leaves no process of the given resources behind.</summary>
    private async Task StopAsync(DistributedApplication app, params string[] resources)
    {
        var processIds = new List<int>();
        foreach (var resource in resources)
        {
            var snapshot = await WaitUntilHealthyAsync(app, resource);
            processIds.Add((int)snapshot.Properties.Single(property => property.Name == "executable.pid").Value!);
        }

        Assert.DoesNotContain(processIds, UnixProcess.HasExited);
        await app.StopAsync(_timeout.Token);
        await Eventually.TrueAsync("the resources' processes have exited", () => processIds.All(UnixProcess.HasExited));
    }

    private async Task<CustomResourceSnapshot> WaitUntilHealthyAsync(DistributedApplication app, string resource)
    {
        var healthy = await app.ResourceNotifications.WaitForResourceHealthyAsync(
            resource,
            WaitBehavior.StopOnResourceUnavailable,
            _timeout.Token
        );
        return healthy.Snapshot;
    }

    private async Task<string> PlaceOrderAsync()
    {
        var order = new
        {
            id = "o-1",
            customer = "Ada",
            cents = 1250,
        };
        var invoice = await ReadSuccessfulResponseAsync(
            _http.PostAsJsonAsync($"http://localhost:{_shopPort}/tenants/acme/orders", order, _timeout.Token)
        );
        var number = JsonElement.Parse(invoice).GetProperty("number").GetString()!;
        Assert.Matches(@"^INV-\d{4}-00001$", number);
        return number;
    }

    private async Task<string> ReadSuccessfulResponseAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        var body = await response.Content.ReadAsStringAsync(_timeout.Token);
        Assert.True(response.IsSuccessStatusCode, $"The request failed with {response.StatusCode}: {body}");
        return body;
    }
}
