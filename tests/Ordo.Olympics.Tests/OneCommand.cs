using System.Text.Json.Nodes;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary><c>ordo olympics up</c>, one for all tests of a class.</summary>
public sealed class OneCommand : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly Peers _peers = new(seconds: Until.Limit.TotalSeconds);
    private readonly int _first = FreePorts.Range(RunningGames.Ports);
    private RunningProgram? _up;

    public string Folder => _folder.Path;

    public async ValueTask InitializeAsync()
    {
        _up = RunningProgram.Ordo(
            Folder,
            "olympics",
            "up",
            "--disp_port",
            $"{_first}",
            "--db_port",
            $"{_first + 1}",
            "--fes_port",
            $"{_first + 2}"
        );
        await _up.LineAsync(line => line == "Press CTRL+C to exit");
    }

    public async ValueTask DisposeAsync()
    {
        await _up!.InterruptAsync();
        await _up.DisposeAsync();
        _peers.Dispose();
        _folder.Dispose();
    }

    public string FrontEnd(int number) => $"127.0.0.1:{_first + 2 + number}";

    /// <summary>A line that is meant for the standard ports.</summary>
    public string AtItsPorts(string line) =>
        line.Replace(":9000", $":{_first}", StringComparison.Ordinal)
            .Replace(":10000", $":{_first + 2}", StringComparison.Ordinal)
            .Replace(":10001", $":{_first + 3}", StringComparison.Ordinal)
            .Replace("olympics client", $"olympics client --dispatcher_port {_first}", StringComparison.Ordinal);

    public Task<JsonObject?> AskAsync(int frontEnd, string request) =>
        _peers.AskAsync(FrontEnd(frontEnd), request, TestContext.Current.CancellationToken);
}
