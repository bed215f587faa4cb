using System.Text.Json;

namespace Ordo.Chord.Tests.Legacy;

/// <summary>
/// Runs peer.py, which implements the classic protocol and writes JSON lines. Tests are skipped if python3-grpcio is
/// unavailable.
/// </summary>
internal sealed class PythonPeer : IAsyncDisposable
{
    private readonly TestChildProcess _process;

    private PythonPeer(TestChildProcess process) => _process = process;

    /// <summary>Starts the peer in a role, or skips the test if its dependencies are missing.</summary>
    public static PythonPeer Start(params object[] arguments) =>
        new(
            Python.StartScript(
                "peer.py",
                ["grpc", "grpc_tools.protoc"],
                [
                    Path.Combine(AppContext.BaseDirectory, "classic.proto"),
                    .. arguments.Select(argument => $"{argument}"),
                ]
            )
        );

    /// <summary>Reads the next output line.</summary>
    public async Task<JsonElement> ReadJsonLineAsync() =>
        JsonDocument.Parse(await _process.WaitForNextOutputLineAsync(_ => true)).RootElement;

    /// <summary>Waits for a matching output line.</summary>
    public async Task WaitForJsonLineWithValueAsync(string name, int value)
    {
        while (!(await ReadJsonLineAsync()).TryGetProperty(name, out var property) || property.GetInt32() != value)
        {
            // Skip unrelated lines.
        }
    }

    /// <summary>Requests a graceful shutdown, like Ctrl-C.</summary>
    public void CloseInputToRequestStop() => _process.CloseInput();

    /// <summary>Kills the process to simulate a crash.</summary>
    public Task KillAsync() => _process.KillAndWaitAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _process.CloseInputAndWaitAsync(); // A clean exit deletes the generated stubs.
        }
        finally
        {
            await _process.DisposeAsync();
        }
    }
}
