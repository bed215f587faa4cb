namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Builds each example program from the page <c>docs/guides/clients.md</c> once, in its own directory and with the
/// documented commands.
/// </summary>
public sealed class ClientProgramsFixture : IDisposable
{
    /// <summary>
    /// Maps a language to a shell command that succeeds if the language's tools are installed. Unlisted languages need
    /// no check.
    /// </summary>
    private static readonly Dictionary<string, string> PrerequisiteCommandsByLanguage = new()
    {
        ["Java"] =
            "command -v javac && command -v protoc && command -v grpc_java_plugin && test -f /usr/share/java/grpc-netty.jar",
        ["Go"] =
            "command -v go && command -v protoc && command -v protoc-gen-go-grpc && test -d /usr/share/gocode/src/google.golang.org/grpc",
    };

    /// <summary>Prefers the distribution's tools to other versions on the <c>PATH</c>.</summary>
    private static readonly string ExecutableSearchPath = $"/usr/bin:{Environment.GetEnvironmentVariable("PATH")}";

    private readonly Dictionary<string, TemporaryFolder> _buildFoldersByLanguage = [];

    /// <summary>Builds a language's program on first use. Returns false if its tools are not installed.</summary>
    internal async Task<bool> TryBuildProgramAsync(ClientsDocPage.LanguageSection section)
    {
        if (_buildFoldersByLanguage.ContainsKey(section.Language))
        {
            return true;
        }

        var folder = new TemporaryFolder();
        if (
            PrerequisiteCommandsByLanguage.TryGetValue(section.Language, out var check)
            && (await RunShellCommandAsync(folder.Path, check)).ExitCode != 0
        )
        {
            folder.Dispose();
            return false;
        }

        _buildFoldersByLanguage[section.Language] = folder;
        File.CreateSymbolicLink(Path.Combine(folder.Path, "proto"), Path.Combine(Repository.Root, "proto"));
        File.Copy(section.SourceFile, folder[Path.GetFileName(section.SourceFile)]);
        foreach (var command in section.ShellCommands.SkipLast(1))
        {
            (await RunShellCommandAsync(folder.Path, command)).AssertSuccess();
        }

        return true;
    }

    /// <summary>
    /// Starts a language's example program, which must already be built. Uses the last shell command that the guide
    /// shows for the language.
    /// </summary>
    internal TestChildProcess StartProgram(ClientsDocPage.LanguageSection section, string servers, string argument = "")
    {
        var command = section.ShellCommands[^1];
        var folder = _buildFoldersByLanguage[section.Language].Path;
        if (command.StartsWith("dotnet run", StringComparison.Ordinal))
        {
            // The program was already built with these tests, in the same configuration.
            command = command.Replace(
                "-c Release",
                $"--no-build -c {Repository.BuildConfiguration}",
                StringComparison.Ordinal
            );
            folder = Repository.Root;
        }

        return StartProgram(folder, $"{command} {argument}", servers);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var folder in _buildFoldersByLanguage.Values)
        {
            folder.Dispose();
        }
    }

    private static TestChildProcess StartProgram(string folder, string command, string servers) =>
        TestChildProcess.Start(
            folder,
            "/bin/bash",
            ["-c", command],
            new Dictionary<string, string> { ["PATH"] = ExecutableSearchPath, ["ORDO_SERVER"] = servers }
        );

    private static async Task<ProcessResult> RunShellCommandAsync(string folder, string command)
    {
        await using var process = StartProgram(folder, command, servers: "");
        return await process.WaitForResultAsync();
    }
}
