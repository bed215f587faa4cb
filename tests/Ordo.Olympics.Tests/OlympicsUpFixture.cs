using System.Text.Json.Nodes;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary><c>ordo olympics up</c>, one for all tests of a class.</summary>
public sealed class OlympicsUpFixture : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly PeerClient _peerClient = new(timeoutSeconds: Eventually.DefaultTimeout.TotalSeconds);
    private readonly int _basePort = FreePorts.AllocateRange(OlympicsClusterFixture.PortCount);
    private TestProcess? _upProcess;

    public string Folder => _folder.Path;

    public async ValueTask InitializeAsync()
    {
        _upProcess = TestProcess.StartOrdo(
            Folder,
            "olympics",
            "up",
            "--disp_port",
            $"{_basePort}",
            "--db_port",
            $"{_basePort + 1}",
            "--fes_port",
            $"{_basePort + 2}"
        );
        await _upProcess.WaitForOutputLineAsync(line => line == "Press CTRL+C to exit");
    }

    public async ValueTask DisposeAsync()
    {
        await _upProcess!.InterruptAsync();
        await _upProcess.DisposeAsync();
        _peerClient.Dispose();
        _folder.Dispose();
    }

    public string GetFrontEndAddress(int number) => $"127.0.0.1:{_basePort + 2 + number}";

    /// <summary>A line that is meant for the standard ports.</summary>
    public string ReplaceDefaultPorts(string line) =>
        line.Replace(":9000", $":{_basePort}", StringComparison.Ordinal)
            .Replace(":10000", $":{_basePort + 2}", StringComparison.Ordinal)
            .Replace(":10001", $":{_basePort + 3}", StringComparison.Ordinal)
            .Replace("olympics client", $"olympics client --dispatcher_port {_basePort}", StringComparison.Ordinal);

    public Task<JsonObject?> CallAsync(int frontEnd, string request) =>
        _peerClient.CallAsync(GetFrontEndAddress(frontEnd), request, TestContext.Current.CancellationToken);
}
