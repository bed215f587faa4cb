using System.Text.Json;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>
/// Runs peer.py, a Python implementation of the Chord protocol in document.proto. The script prints one JSON value per
/// line. Tests are skipped if python3-grpcio is unavailable.
/// </summary>
internal sealed class PythonPeer : IAsyncDisposable
{
    private readonly TestChildProcess _process;

    private PythonPeer(TestChildProcess process) => _process = process;

    /// <summary>
    /// Starts peer.py, or skips the test if the Python gRPC packages are missing. The first argument selects what the
    /// script acts as, such as <c>client</c> or <c>ring</c>.
    /// </summary>
    public static PythonPeer Start(params object[] arguments) =>
        new(
            Python.StartScript(
                "Labs/Chord/peer.py",
                ["grpc", "grpc_tools.protoc"],
                [
                    Path.Combine(AppContext.BaseDirectory, "Labs/Chord/Protos/document.proto"),
                    .. arguments.Select(argument => $"{argument}"),
                ]
            )
        );

    /// <summary>Reads the next output line.</summary>
    public async Task<JsonElement> ReadJsonLineAsync() =>
        JsonDocument.Parse(await _process.WaitForNextOutputLineAsync(_ => true)).RootElement;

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
