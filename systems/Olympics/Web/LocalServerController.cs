using Ordo.Systems.Shared;

namespace Ordo.Systems.Olympics.Web;

/// <summary>
/// Implements the scoreboard's Kill and Start buttons. A front end prints a command to standard output, and its parent
/// process, <c>ordo systems olympics up</c>, executes it.
/// </summary>
/// <param name="addresses">Where each server listens, in the order in which they were started.</param>
internal sealed class LocalServerController(IReadOnlyList<string> addresses)
{
    private const string CommandPrefix = "Scoreboard command:";

    public static IReadOnlyList<string> ActionNames { get; } = ["kill", "start"];

    public static string FormatCommand(string action, string address) => $"{CommandPrefix} {action} {address}";

    /// <summary>Kills or restarts a server if the line contains a command. Other lines are ignored.</summary>
    public void ExecuteCommandInOutputLine(string line, ServerProcessGroup servers)
    {
        if (
            line.StartsWith(CommandPrefix, StringComparison.Ordinal)
            && line[CommandPrefix.Length..].Trim().Split(' ') is [var action, var address]
            && addresses.ToList().IndexOf(address) is >= 0 and var index
        )
        {
            (action == "kill" ? (Action<int>)servers.KillServer : servers.RestartServerIfExited)(index);
        }
    }
}
