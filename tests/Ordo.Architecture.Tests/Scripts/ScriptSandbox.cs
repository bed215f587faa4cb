namespace Ordo.Architecture.Tests.Scripts;

/// <summary>A temporary directory that acts as the repository and contains a copy of one script.</summary>
internal sealed class ScriptSandbox : IDisposable
{
    /// <summary>
    /// The name of the xUnit collection for tests that start processes. These tests must run one at a time. If they ran
    /// in parallel, one test's child process could inherit the handle of an executable that another test is writing.
    /// Running that executable would then fail with "text file busy".
    /// </summary>
    public const string SerialProcessTestCollectionName = "processes";

    private readonly TemporaryFolder _folder = new();
    private readonly string _scriptPath;

    public ScriptSandbox(string script, params string[] otherFiles)
    {
        _scriptPath = script;
        // The path contains a space to test the script's quoting.
        RootDirectory = _folder["a clone"];
        foreach (var file in otherFiles.Append(script))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(GetFullPath(file))!);
            File.Copy(Repository.GetFullPath(file), GetFullPath(file));
        }
    }

    /// <summary>The directory that acts as the repository root.</summary>
    public string RootDirectory { get; }

    /// <summary>Additional environment variables for the script.</summary>
    public Dictionary<string, string> EnvironmentVariables { get; } = new() { ["LC_ALL"] = "C" };

    /// <summary>Limits the script to programs that macOS has too. It can only approximate their BSD versions.</summary>
    public void ImitateMacOS()
    {
        string[] programs =
        [
            "awk",
            "bash",
            "cat",
            "chmod",
            "cp",
            "dirname",
            "env",
            "find",
            "grep",
            "head",
            "lsof",
            "mkdir",
            "mv",
            "perl",
            "readlink",
            "rm",
            "sort",
            "tee",
            "touch",
            "tr",
            "xargs",
        ];
        Prerequisite.RequirePrograms(programs);
        WriteBashScript("bin/sed", "exec /usr/bin/sed --posix \"$@\"");
        foreach (var program in programs)
        {
            File.CreateSymbolicLink(GetFullPath($"bin/{program}"), $"/usr/bin/{program}");
        }

        EnvironmentVariables["PATH"] = GetFullPath("bin");
        EnvironmentVariables["OSTYPE"] = "darwin";
        EnvironmentVariables["BASH_COMPAT"] = "3.2";
    }

    /// <summary>Resolves a path relative to the sandbox root.</summary>
    public string GetFullPath(string relative) => Path.Combine(RootDirectory, relative);

    /// <summary>Writes a file and creates its parent directories.</summary>
    public void WriteFile(string relative, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(GetFullPath(relative))!);
        File.WriteAllText(GetFullPath(relative), text);
    }

    /// <summary>Writes an executable Bash script.</summary>
    public void WriteBashScript(string relative, string body)
    {
        WriteFile(relative, "#!/usr/bin/env bash\n" + body.ReplaceLineEndings("\n") + "\n");
        MakeExecutable(GetFullPath(relative));
    }

    public static void MakeExecutable(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Starts the sandbox's copy of the script, with the sandbox root as the working directory.</summary>
    public TestChildProcess StartScript(params string[] arguments) =>
        StartScript(GetFullPath(_scriptPath), RootDirectory, arguments);

    /// <summary>Starts the script with the given path and working directory.</summary>
    public TestChildProcess StartScript(string path, string workingDirectory, params string[] arguments) =>
        TestChildProcess.Start(workingDirectory, path, arguments, EnvironmentVariables);

    /// <summary>Runs the script with empty standard input and waits for it to exit.</summary>
    public async Task<ProcessResult> RunScriptAsync(params string[] arguments)
    {
        await using var process = StartScript(arguments);
        process.CloseInput();
        return await process.WaitForResultAsync();
    }

    public void Dispose() => _folder.Dispose();
}
