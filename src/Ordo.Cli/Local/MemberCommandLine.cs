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
    /// <summary>
    /// Starts the member as a child process, and forwards its output to standard error. In quiet mode, the child's own
    /// standard error is hidden.
    /// </summary>
    public ChildProcess StartProcess(ClusterFileMember member, bool isQuiet, string? executable) =>
        ChildProcess.Start(
            shouldBootstrap ? [.. GetArguments(member), "--bootstrap"] : GetArguments(member),
            Console.Error.WriteLine,
            isQuiet,
            SetRuntimeEnvironmentVariables,
            executable
        );

    /// <summary>Returns the shell command that restarts the member.</summary>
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
            // Profile-guided optimization speeds up the gRPC calls to etcd, but slows the process down for its first
            // few seconds. That cannot disturb an election, because members that use etcd hold no elections.
            environment.TryAdd("DOTNET_TieredPGO", "1");
        }
    }

    private string[] GetArguments(ClusterFileMember member) =>
        ["serve", "--config", configPath, "--member", $"{member.Id}"];
}
