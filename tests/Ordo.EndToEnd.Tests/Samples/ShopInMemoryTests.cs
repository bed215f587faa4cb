using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Samples.Tests;

/// <summary>
/// Tests the Shop sample in process with an in-memory member, as users would test their own applications.
/// </summary>
[Tier(TestTier.Default)]
public sealed class ShopInMemoryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestClock _clock = new(new DateTimeOffset(2026, 12, 24, 12, 0, 0, TimeSpan.Zero));

    public ShopInMemoryTests() =>
        _clock.TimeZone = TimeZoneInfo.CreateCustomTimeZone("shop", TimeSpan.FromHours(2), "shop", "shop");

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    // The address is reserved for documentation, so any attempt to listen on it would fail.
    [InlineData("Ordo:data=real-data", "Ordo:listen=192.0.2.1", "Ordo:apiPort=7410")]
    [InlineData(
        "Ordo:member=2",
        "Ordo:cluster:members:0:id=1",
        "Ordo:cluster:members:0:address=192.0.2.1",
        "Ordo:cluster:members:1:id=2",
        "Ordo:cluster:members:1:address=192.0.2.2"
    )]
    // This setting normally makes the shop connect to an external cluster.
    [InlineData("ConnectionStrings:ordo=192.0.2.1:7410")]
    public async Task In_memory_member_uses_no_files_or_ports_regardless_of_configuration(params string[] settings)
    {
        using var shop = CreateShopAppFactory(settings);
        using var http = shop.CreateClient();
        Assert.Equal("INV-2026-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-1"));
        Assert.Equal("INV-2026-00002", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-2"));
        Assert.Equal("Healthy", await http.GetStringAsync(new Uri("/health", UriKind.Relative), TestCancellationToken));
        Assert.Equal(
            2,
            (
                await shop
                    .Services.GetRequiredService<IOrdoClient>()
                    .GetSequence("shop.acme.invoices")
                    .GetAsync(cancellationToken: TestCancellationToken)
            )!.LastId
        );
        Assert.All(Directory.GetFileSystemEntries(_folder["shop"]), path =>
            Assert.StartsWith("shop.db", Path.GetFileName(path), StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Order_succeeds_despite_an_outage_and_gets_its_number_later()
    {
        using var shop = CreateShopAppFactory();
        using var http = shop.CreateClient();
        Assert.Equal("INV-2026-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-1"));

        var availability = shop.Services.GetRequiredService<OrdoTestAvailability>();
        availability.IsAvailable = false;
        Assert.Null(await PlaceOrderAndGetInvoiceNumberAsync(http, "o-2"));

        availability.IsAvailable = true;
        await _clock.AdvanceUntilAsync(
            "the second order has its number",
            async () => await PlaceOrderAndGetInvoiceNumberAsync(http, "o-2") == "INV-2026-00002",
            TimeSpan.FromSeconds(1)
        );
    }

    [Fact]
    public async Task Year_changes_in_the_local_time_zone_and_an_order_retains_its_number()
    {
        using var shop = CreateShopAppFactory();
        using var http = shop.CreateClient();
        _clock.SetUtcNow(new DateTimeOffset(2026, 12, 31, 21, 59, 0, TimeSpan.Zero));
        Assert.Equal("INV-2026-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-1"));
        _clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("INV-2027-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-2"));
        Assert.Equal("INV-2026-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-1"));
        Assert.Equal("INV-2027-00002", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-3"));
        Assert.Equal(
            """{"intact":true,"last":"INV-2027-00002"}""",
            await http.GetStringAsync(new Uri("/tenants/acme/chain", UriKind.Relative), TestCancellationToken)
        );
    }

    [Fact]
    public async Task Draft_gets_the_next_number_of_its_tenant_when_it_is_confirmed()
    {
        using var shop = CreateShopAppFactory();
        using var http = shop.CreateClient();
        Assert.Equal("INV-2026-00001", await PlaceOrderAndGetInvoiceNumberAsync(http, "o-1"));
        Assert.Null(await PostAsync("orders", new Shop.Order("o-1", "Ada", 1250, Draft: true)));
        Assert.Equal("INV-2026-00001", await PostAsync("orders", new Shop.Order("o-2", "Ada", 1250)));
        Assert.Equal("INV-2026-00002", await PostAsync("orders/o-1/confirm"));
        Assert.Equal("INV-2026-00002", await PostAsync("orders/o-1/confirm"));
        Assert.Equal("CN-2026-00001", await PostAsync("orders/o-1/cancel"));

        async Task<string?> PostAsync(string path, Shop.Order? order = null)
        {
            using var response = await http.PostAsJsonAsync($"/tenants/globex/{path}", order, TestCancellationToken);
            var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(TestCancellationToken);
            return (string?)JsonNode.Parse(text)!["number"];
        }
    }

    public void Dispose() => _folder.Dispose();

    private WebApplicationFactory<Shop.Order> CreateShopAppFactory(params string[] settings) =>
        new WebApplicationFactory<Shop.Order>().WithWebHostBuilder(http =>
        {
            http.UseContentRoot(Directory.CreateDirectory(_folder["shop"]).FullName);
            // Keep the shop's log out of the test runner's console output.
            http.ConfigureLogging(logging => logging.ClearProviders());
            http.UseSetting("Numbering:MaxWait", $"{Eventually.DefaultTimeout}");
            Array.ForEach(settings, setting => http.UseSetting(setting.Split('=')[0], setting.Split('=')[1]));
            http.ConfigureTestServices(services => services.UseOrdoInMemory().AddSingleton<TimeProvider>(_clock));
        });

    private static async Task<string?> PlaceOrderAndGetInvoiceNumberAsync(HttpClient http, string orderId)
    {
        var order = new Shop.Order(orderId, "Ada", 1250);
        using var response = await http.PostAsJsonAsync("/tenants/acme/orders", order, TestCancellationToken);
        var text = await response.Content.ReadAsStringAsync(TestCancellationToken);
        Assert.True(response.IsSuccessStatusCode, text);
        return (string?)JsonNode.Parse(text)!["number"];
    }
}
