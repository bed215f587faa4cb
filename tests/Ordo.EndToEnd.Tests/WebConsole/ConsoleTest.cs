using System.Text;
using Ordo.Browser;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Gives each test a new single-member cluster.</summary>
public abstract class ConsoleTest(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>, IAsyncLifetime
{
    private protected OrdoUpCluster Cluster { get; private set; } = null!;

    private protected string Address => Cluster.GetMemberClient(1).ApiAddress;

    public async ValueTask InitializeAsync() => Cluster = await OrdoUpCluster.StartAsync(members: 1);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Cluster.DisposeAsync();
    }

    private protected Task<ConsolePage> OpenAsync(string view, string? address = null) =>
        ConsolePage.OpenAsync(chromium, address ?? Address, view);

    /// <summary>Sends a request such as <c>POST topics/a/messages</c>, which must succeed.</summary>
    private protected async Task<MemberHttpResponse> CallAsync(string line, string? body = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), $"http://{Address}/v1/{parts[1]}");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return new MemberHttpResponse(response.StatusCode, text);
    }
}
