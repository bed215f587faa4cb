using System.Diagnostics;

namespace Ordo.Architecture.Tests.Scripts;

/// <summary>What a process left behind.</summary>
internal sealed record ScriptResult(int ExitCode, string StandardOutput, string StandardError);

/// <summary>
/// A folder that stands for the repository, with a copy of one of its scripts; deleted with all it holds at the end.
/// </summary>
internal sealed class ScriptSandbox : IDisposable
{
    /// <summary>
    /// What the tests that start processes belong to, so that they run one after another: a child that another test is
    /// just starting holds a program open that this one has just written, and "text file busy" is the answer to who
    /// starts it.
    /// </summary>
    public const string SerialProcessTestCollectionName = "processes";

    private readonly string _scriptPath;

    public ScriptSandbox(string script)
    {
        _scriptPath = script;
        // A space in the path, because users have them.
        RootDirectory = Path.Combine(Directory.CreateTempSubdirectory("ordo-script-").FullName, "a clone");
        Directory.CreateDirectory(Path.GetDirectoryName(GetFullPath(script))!);
        File.Copy(Repository.GetFullPath(script), GetFullPath(script));
    }

    /// <summary>The folder that stands for the root of the repository.</summary>
    public string RootDirectory { get; }

    /// <summary>Variables of the environment that the script gets besides the caller's.</summary>
    public Dictionary<string, string> EnvironmentVariables { get; } = new() { ["LC_ALL"] = "C" };

    /// <summary>The full path of what is named from the root.</summary>
    public string GetFullPath(string relative) => Path.Combine(RootDirectory, relative);

    /// <summary>Writes a file, its folders included.</summary>
    public void WriteFile(string relative, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(GetFullPath(relative))!);
        File.WriteAllText(GetFullPath(relative), text);
    }

    /// <summary>Writes a bash script that can be started.</summary>
    public void WriteBashScript(string relative, string body)
    {
        WriteFile(relative, "#!/usr/bin/env bash\n" + body.ReplaceLineEndings("\n") + "\n");
        MakeExecutable(GetFullPath(relative));
    }

    /// <summary>Lets the file be started.</summary>
    public static void MakeExecutable(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Starts the script by its path.</summary>
    public Process StartScript(params string[] arguments) =>
        StartScript(GetFullPath(_scriptPath), RootDirectory, arguments);

    /// <summary>Starts the script by another path or from another folder.</summary>
    public Process StartScript(string path, string workingDirectory, params string[] arguments)
    {
        var startInfo = new ProcessStartInfo(path, arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = workingDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in EnvironmentVariables)
        {
            startInfo.Environment[name] = value;
        }

        return Process.Start(startInfo)!;
    }

    /// <summary>Runs the script to its end with nothing on its standard input.</summary>
    public Task<ScriptResult> RunScriptAsync(params string[] arguments) =>
        CloseInputAndWaitForResultAsync(StartScript(arguments));

    /// <summary>
    /// Closes the standard input of a process that was started, waits for its end and takes what it printed.
    /// </summary>
    public static async Task<ScriptResult> CloseInputAndWaitForResultAsync(Process process)
    {
        using (process)
        {
            var cancellation = TestContext.Current.CancellationToken;
            process.StandardInput.Close();
            var output = process.StandardOutput.ReadToEndAsync(cancellation);
            var error = process.StandardError.ReadToEndAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
            return new ScriptResult(process.ExitCode, await output, await error);
        }
    }

    public void Dispose() => Directory.Delete(Path.GetDirectoryName(RootDirectory)!, recursive: true);
}
