using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Samples.Tests;

/// <summary>
/// The shop as users of Ordo test their own programs: whole, inside a test, with its member in memory.
/// </summary>
[Tier(TestTier.Default)]
public sealed class ShopInMemoryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 12, 24, 12, 0, 0, TimeSpan.Zero));

    public ShopInMemoryTests() =>
        _clock.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("shop", TimeSpan.FromHours(2), "shop", "shop"));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Ordo:data=real-data", "Ordo:listen=192.0.2.1", "Ordo:apiPort=7410")] // An address that no machine has: a port would fail the start.
    [InlineData(
        "Ordo:member=2",
        "Ordo:cluster:members:0:id=1",
        "Ordo:cluster:members:0:address=192.0.2.1",
        "Ordo:cluster:members:1:id=2",
        "Ordo:cluster:members:1:address=192.0.2.2"
    )]
    [InlineData("Ordo:Endpoints:0=192.0.2.1:7410")] // The shop takes the client of a cluster then.
    public async Task Its_member_touches_no_file_and_no_port_whatever_the_configuration_says(params string[] settings)
    {
        using var shop = Start(settings);
        using var web = shop.CreateClient();
        Assert.Equal("INV-2026-00001", await OrderAsync(web, "o-1"));
        Assert.Equal("INV-2026-00002", await OrderAsync(web, "o-2"));
        Assert.Equal("Healthy", await web.GetStringAsync(new Uri("/health", UriKind.Relative), Cancellation));
        Assert.Equal(
            2,
            (
                await shop
                    .Services.GetRequiredService<IOrdoClient>()
                    .Sequence("invoices")
                    .GetAsync(cancellationToken: Cancellation)
            )!.Last
        );
        Assert.Equal(["shop.db"], Directory.GetFileSystemEntries(_folder["shop"]).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Its_calls_fail_as_a_test_wants_it()
    {
        using var shop = Start();
        using var web = shop.CreateClient();
        Assert.Equal("INV-2026-00001", await OrderAsync(web, "o-1"));
        shop.Services.GetRequiredService<OrdoFaults>().LoseAnswers();
        using var lost = await PostAsync(web, "o-2");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, lost.StatusCode);
        Assert.Equal("INV-2026-00003", await OrderAsync(web, "o-3"));
        Assert.Equal("INV-2026-00002", await OrderAsync(web, "o-2"));
    }

    [Fact]
    public async Task The_year_turns_where_the_shop_is_and_an_order_keeps_its_number()
    {
        using var shop = Start();
        using var web = shop.CreateClient();
        _clock.SetUtcNow(new DateTimeOffset(2026, 12, 31, 21, 59, 0, TimeSpan.Zero));
        Assert.Equal("INV-2026-00001", await OrderAsync(web, "o-1"));
        _clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("INV-2027-00001", await OrderAsync(web, "o-2"));
        Assert.Equal("INV-2026-00001", await OrderAsync(web, "o-1"));
        Assert.Equal("INV-2027-00002", await OrderAsync(web, "o-3"));
    }

    public void Dispose() => _folder.Dispose();

    private WebApplicationFactory<Program> Start(params string[] settings) =>
        new WebApplicationFactory<Program>().WithWebHostBuilder(web =>
        {
            web.UseContentRoot(Directory.CreateDirectory(_folder["shop"]).FullName);
            web.ConfigureLogging(logging => logging.ClearProviders()); // The console belongs to the test runner.
            Array.ForEach(settings, setting => web.UseSetting(setting.Split('=')[0], setting.Split('=')[1]));
            web.ConfigureTestServices(services => services.UseOrdoInMemory().AddSingleton<TimeProvider>(_clock));
        });

    private static Task<HttpResponseMessage> PostAsync(HttpClient web, string order) =>
        web.PostAsJsonAsync(
            "/orders",
            new
            {
                id = order,
                customer = "Ada",
                cents = 1250,
            },
            Cancellation
        );

    private static async Task<string> OrderAsync(HttpClient web, string order)
    {
        using var answer = await PostAsync(web, order);
        var text = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.IsSuccessStatusCode, text);
        return (string)JsonNode.Parse(text)!["number"]!;
    }
}
