using System.Text.Json;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Text;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>Tests the server and the client against independent Python implementations in grpc_peer.py.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GrpcPythonInteropTests
{
    private static readonly string[] RequiredPythonModules = ["grpc", "grpc_tools.protoc"];

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Python_client_can_call_all_three_services()
    {
        var address = FreeAddress.Allocate();
        await using var server = SystemsProcess.Start(Path.GetTempPath(), "text", "server", $"{address.Port}");
        await server.WaitForOutputLineAsync(line => line.Contains("listens on", StringComparison.Ordinal));
        var results = await RunPythonPeerAsync("client", address);
        Assert.Equal(["dlröw olleh", "b𝄞a", ""], GetJsonStringArray(results, "reversed"));
        Assert.Equal("""[["a","b","","c"],[""],["",""]]""", GetCompactJson(results, "parts"));
        Assert.Equal("[4,1,2]", GetCompactJson(results, "counts"));
        Assert.Equal("INVALID_ARGUMENT", results.GetProperty("no_delimiter").GetString());
        Assert.Equal(
            [
                "2 is prime",
                "10 is not prime",
                "5555 is not prime",
                "14567 is not prime",
                "1 is not prime",
                "0 is not prime",
                "-7 is not prime",
                "2147483647 is prime",
            ],
            GetJsonStringArray(results, "primes")
        );
        Assert.Equal(["2 is prime", "9 is not prime", "11 is prime"], GetJsonStringArray(results, "interleaved"));
        Assert.Equal(["0 is not prime", "CANCELLED"], GetJsonStringArray(results, "cancelled"));
        Assert.Equal("cba", results.GetProperty("after_cancel").GetString());
    }

    [Fact]
    public async Task Server_shutdown_ends_open_streams_as_unavailable()
    {
        await using var server = await TextServerFixture.StartAsync();
        await using var peer = StartPythonPeer("shutdown", server.Address);
        await peer.WaitForOutputLineAsync(line => line.Contains("3 is prime", StringComparison.Ordinal));
        var unavailableLine = peer.WaitForOutputLineAsync(line =>
            line.Contains("UNAVAILABLE", StringComparison.Ordinal)
        );
        await server.StopServerAsync();
        await unavailableLine;
    }

    [Fact]
    public async Task Client_reconnects_to_a_restarted_Python_server()
    {
        var address = FreeAddress.Allocate();
        var input = new FakeConsoleInput();
        using var output = new StringWriter();
        var errors = new List<string>();
        using var session = new TextClient(address, input, output, errors.Add, Eventually.DefaultTimeout);
        var running = session.RunAsync(TestCancellationToken);
        await using (var first = await StartPythonServerAsync(address))
        {
            await input.EnterLineAndWaitAsync("reverse hello wörld");
            await input.EnterLineAndWaitAsync("split a b  c");
            await input.EnterLineAndWaitAsync("isprime 2 10 5555 14567");
            await first.KillAndWaitAsync();
        }

        await input.EnterLineAndWaitAsync("isprime 3");
        await using (await StartPythonServerAsync(address))
        {
            await input.EnterLineAndWaitAsync("isprime 3 4");
        }

        input.SignalEndOfInput();
        await running.WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
        var lines = $"{output}".Split('\n');
        Assert.Equal(
            [
                ">message: \"dlröw olleh\"",
                "",
                ">number: 4",
                "parts: \"a\"",
                "parts: \"b\"",
                "parts: \"\"",
                "parts: \"c\"",
                "",
                ">2 is prime",
                "10 is not prime",
                "5555 is not prime",
                "14567 is not prime",
            ],
            lines[..12]
        );
        Assert.Equal([">>3 is prime", "4 is not prime", ">Shutting down", ""], lines[12..]);
        Assert.StartsWith($"{address}: ", Assert.Single(errors), StringComparison.Ordinal);
    }

    private static TestChildProcess StartPythonPeer(string role, HostAndPort address) =>
        Python.StartScript("Labs/Text/grpc_peer.py", RequiredPythonModules, role, $"{address}");

    private static async Task<JsonElement> RunPythonPeerAsync(string role, HostAndPort address)
    {
        await using var peer = StartPythonPeer(role, address);
        return JsonDocument.Parse(await peer.WaitForOutputLineAsync(_ => true)).RootElement;
    }

    private static async Task<TestChildProcess> StartPythonServerAsync(HostAndPort address)
    {
        var server = StartPythonPeer("server", address);
        await server.WaitForOutputLineAsync(line => line.Contains("listening", StringComparison.Ordinal));
        return server;
    }

    private static IEnumerable<string?> GetJsonStringArray(JsonElement results, string name) =>
        results.GetProperty(name).EnumerateArray().Select(text => text.GetString());

    private static string GetCompactJson(JsonElement results, string name) =>
        JsonSerializer.Serialize(results.GetProperty(name));
}
