using Ordo.Systems;

namespace Ordo.Olympics.Web;

/// <summary>
/// How a button of the page reaches the program that started the servers: as a line that a front-end prints for it.
/// </summary>
/// <param name="addresses">Where each server listens, in the order in which they were started.</param>
internal sealed class LocalSet(IReadOnlyList<string> addresses)
{
    private const string Mark = "The scoreboard says:";

    /// <summary>What a button can say.</summary>
    public static IReadOnlyList<string> Words { get; } = ["kill", "start"];

    public static string LineOf(string word, string address) => $"{Mark} {word} {address}";

    /// <summary>Does what a line asks for, if it does.</summary>
    public void Obey(string line, ServerProcesses servers)
    {
        if (
            line.StartsWith(Mark, StringComparison.Ordinal)
            && line[Mark.Length..].Trim().Split(' ') is [var word, var address]
            && addresses.ToList().IndexOf(address) is >= 0 and var place
        )
        {
            (word == "kill" ? (Action<int>)servers.Kill : servers.Restart)(place);
        }
    }
}
