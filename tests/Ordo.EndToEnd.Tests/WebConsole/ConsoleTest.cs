using System.Text;
using Ordo.Browser;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Gives each test a single-member cluster.</summary>
/// <param name="shared">The cluster to use, or null to start a new one for each test.</param>
public abstract class ConsoleTest(ChromiumFixture chromium, SharedMember? shared = null)
    : IClassFixture<ChromiumFixture>,
        IAsyncLifetime
{
    private protected OrdoUpCluster Cluster { get; private set; } = null!;

    private protected string Address => Cluster.GetMemberClient(1).ApiAddress;

    public async ValueTask InitializeAsync() =>
        Cluster = await (shared?.GetClusterAsync() ?? OrdoUpCluster.StartAsync(members: 1));

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return shared is null ? Cluster.DisposeAsync() : ValueTask.CompletedTask;
    }

    private protected Task<ConsolePage> OpenAsync(string view, string? address = null, string? timeZone = null) =>
        ConsolePage.OpenAsync(chromium, address ?? Address, view, timeZone);

    /// <summary>Runs a command line in which <c>ordo</c> is the program under test.</summary>
    private protected async Task<string> RunShellAsync(string line, string token = "")
    {
        var environment = new Dictionary<string, string> { ["ORDO_TOKEN"] = token, ["no_proxy"] = "*" };
        var script = $"ordo() {{ '{Repository.OrdoExecutablePath}' \"$@\"; }}; {line}";
        var result = await TestChildProcess.RunAsync(Cluster.WorkingDirectory, "/bin/sh", ["-c", script], environment);
        return string.Join('\n', result.AssertSuccess());
    }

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
