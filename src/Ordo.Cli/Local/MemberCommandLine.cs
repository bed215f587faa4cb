using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>The command line that runs one member of a local cluster as a process of its own.</summary>
internal sealed class MemberCommandLine(
    string configPath,
    int memberCount,
    bool usesEtcd = false,
    bool shouldBootstrap = false
)
{
    /// <summary>Starts the member as a child, whose output goes to standard error; a quiet one shows nothing.</summary>
    public ChildProcess StartProcess(ClusterFileMember member, bool isQuiet) =>
        ChildProcess.Start(
            shouldBootstrap ? [.. GetArguments(member), "--bootstrap"] : GetArguments(member),
            Console.Error.WriteLine,
            isQuiet,
            SetRuntimeEnvironmentVariables
        );

    /// <summary>The line that starts the member again, as it is typed in a shell.</summary>
    public string ToShellCommand(ClusterFileMember member) =>
        ChildProcess.FormatCommandLine([
            .. ProgramName.FullPath is { } path ? [path] : ChildProcess.SelfLaunchCommand,
            .. GetArguments(member),
        ]);

    private void SetRuntimeEnvironmentVariables(IDictionary<string, string?> environment)
    {
        ChildRuntimeSettings.ApplyToEnvironment(environment, memberCount);
        if (usesEtcd)
        {
            // Their time goes into a gRPC call for each batch, and some slow seconds at the start lose them no
            // election.
            environment.TryAdd("DOTNET_TieredPGO", "1");
        }
    }

    private string[] GetArguments(ClusterFileMember member) =>
        ["serve", "--config", configPath, "--member", $"{member.Id}"];
}
