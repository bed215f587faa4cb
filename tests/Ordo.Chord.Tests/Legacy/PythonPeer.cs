using System.Text.Json;

namespace Ordo.Chord.Tests.Legacy;

/// <summary>
/// Runs peer.py, a Python implementation of the Chord protocol in classic.proto. The script prints one JSON value per
/// line. Tests are skipped if python3-grpcio is unavailable.
/// </summary>
internal sealed class PythonPeer : IAsyncDisposable
{
    private readonly TestChildProcess _process;

    private PythonPeer(TestChildProcess process) => _process = process;

    /// <summary>
    /// Starts peer.py, or skips the test if the Python gRPC packages are missing. The first argument selects what the
    /// script acts as, such as <c>node</c> or <c>ring</c>.
    /// </summary>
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

    /// <summary>
    /// Waits for a JSON line in which the property <paramref name="name"/> equals <paramref name="value"/>.
    /// </summary>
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
            // On a clean exit, peer.py deletes the gRPC stubs that it generated.
            await _process.CloseInputAndWaitAsync();
        }
        finally
        {
            await _process.DisposeAsync();
        }
    }
}
