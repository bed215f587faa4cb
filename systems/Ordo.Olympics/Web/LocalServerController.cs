using Ordo.Systems;

namespace Ordo.Olympics.Web;

/// <summary>
/// How a button of the page reaches the program that started the servers: as a line that a front-end prints for it.
/// </summary>
/// <param name="addresses">Where each server listens, in the order in which they were started.</param>
internal sealed class LocalServerController(IReadOnlyList<string> addresses)
{
    private const string CommandPrefix = "Scoreboard command:";

    /// <summary>What a button can say.</summary>
    public static IReadOnlyList<string> ActionNames { get; } = ["kill", "start"];

    public static string FormatCommand(string action, string address) => $"{CommandPrefix} {action} {address}";

    /// <summary>Does what a line asks for, if it does.</summary>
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
