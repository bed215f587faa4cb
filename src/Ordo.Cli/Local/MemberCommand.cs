using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>The command line that runs one member of a local cluster as a process of its own.</summary>
internal sealed class MemberCommand(string configPath, int members, bool isOnEtcd = false, bool bootstraps = false)
{
    /// <summary>Starts the member as a child, whose output goes to standard error; a quiet one shows nothing.</summary>
    public ChildProcess Start(MemberEntry member, bool isQuiet) =>
        ChildProcess.Start(
            bootstraps ? [.. Words(member), "--bootstrap"] : Words(member),
            Console.Error.WriteLine,
            isQuiet,
            SetRuntime
        );

    /// <summary>The line that starts the member again, as it is typed in a shell.</summary>
    public string AsLine(MemberEntry member) =>
        ChildProcess.Line([.. ProgramName.FullPath is { } path ? [path] : ChildProcess.Program, .. Words(member)]);

    private void SetRuntime(IDictionary<string, string?> environment)
    {
        ChildRuntime.Set(environment, members);
        if (isOnEtcd)
        {
            // Their time goes into a gRPC call for each batch, and some slow seconds at the start lose them no
            // election.
            environment.TryAdd("DOTNET_TieredPGO", "1");
        }
    }

    private string[] Words(MemberEntry member) => ["serve", "--config", configPath, "--member", $"{member.Id}"];
}
