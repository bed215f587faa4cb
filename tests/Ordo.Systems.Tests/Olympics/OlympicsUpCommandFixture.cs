using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Runs <c>ordo systems olympics up</c> once for all tests of a class.</summary>
public sealed class OlympicsUpCommandFixture : IAsyncLifetime
{
    private readonly TemporaryFolder _tempFolder = new();
    private readonly HttpRpcClient _peerClient = new(timeoutSeconds: Eventually.DefaultTimeout.TotalSeconds);
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(OlympicsClusterFixture.ReservedPortCount);
    private TestChildProcess? _upCommandProcess;

    public string WorkingFolderPath => _tempFolder.Path;

    public async ValueTask InitializeAsync()
    {
        _upCommandProcess = SystemsProcess.Start(
            WorkingFolderPath,
            "olympics",
            "up",
            "--disp_port",
            $"{_basePort}",
            "--db_port",
            $"{_basePort + 1}",
            "--fes_port",
            $"{_basePort + 2}"
        );
        await _upCommandProcess.WaitForOutputLineAsync(line => line == "Press CTRL+C to exit");
    }

    public async ValueTask DisposeAsync()
    {
        await _upCommandProcess!.InterruptAndWaitAsync();
        await _upCommandProcess.DisposeAsync();
        _peerClient.Dispose();
        _tempFolder.Dispose();
    }

    public string GetFrontEndAddress(int number) => $"127.0.0.1:{_basePort + 2 + number}";

    /// <summary>Replaces the default ports in a command with the ports of this fixture.</summary>
    public string ReplaceDefaultPorts(string line) =>
        line.Replace(":9000", $":{_basePort}", StringComparison.Ordinal)
            .Replace(":10000", $":{_basePort + 2}", StringComparison.Ordinal)
            .Replace(":10001", $":{_basePort + 3}", StringComparison.Ordinal)
            .Replace("olympics cacofonix", $"olympics cacofonix --server_port {_basePort}", StringComparison.Ordinal)
            .Replace("olympics client", $"olympics client --dispatcher_port {_basePort}", StringComparison.Ordinal);

    public Task<JsonObject?> CallFrontEndAsync(int frontEnd, string request) =>
        _peerClient.CallAsync(GetFrontEndAddress(frontEnd), request, TestContext.Current.CancellationToken);
}
