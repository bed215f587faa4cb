using System.Text.Json;

namespace Ordo.Chord.Tests.Legacy;

/// <summary>
/// A process of python3-grpcio that plays a role of the teaching ring (peer.py) and writes JSON. The tests skip where
/// it is not to be had.
/// </summary>
internal sealed class PythonPeer : IAsyncDisposable
{
    private readonly TestChildProcess _process;

    private PythonPeer(TestChildProcess process) => _process = process;

    /// <summary>Starts a role; skips the test where that cannot be.</summary>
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

    /// <summary>The next line it writes.</summary>
    public async Task<JsonElement> ReadJsonLineAsync() =>
        JsonDocument.Parse(await _process.WaitForNextOutputLineAsync(_ => true)).RootElement;

    /// <summary>Waits for the line that says this.</summary>
    public async Task WaitForJsonLineWithValueAsync(string name, int value)
    {
        while (!(await ReadJsonLineAsync()).TryGetProperty(name, out var property) || property.GetInt32() != value)
        {
            // It says other things, too.
        }
    }

    /// <summary>Asks it to end, as a user does by Ctrl-C.</summary>
    public void CloseInputToRequestStop() => _process.CloseInput();

    /// <summary>Ends it as a crash does.</summary>
    public Task KillAsync() => _process.KillAndWaitAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _process.CloseInputAndWaitAsync(); // It removes the stubs that it has made.
        }
        finally
        {
            await _process.DisposeAsync();
        }
    }
}
