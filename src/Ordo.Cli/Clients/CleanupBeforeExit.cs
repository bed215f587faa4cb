using Ordo.Client;

namespace Ordo.Cli.Clients;

/// <summary>Frees only what would outlive the process, for a command that scripts run in loops.</summary>
/// <remarks>
/// Disposing of a client aborts its stream. .NET captures a stack trace for that, and the first one in a native
/// executable costs a seventh of the CPU time of <c>ordo next</c>.
/// </remarks>
internal sealed class CleanupBeforeExit(OrdoClient client) : IAsyncDisposable
{
    // On Windows, the disposal also deletes the temporary key file of the client's certificate.
    public ValueTask DisposeAsync() =>
        OperatingSystem.IsWindows() ? client.DisposeAsync() : new(client.CloseSessionAsync());
}
