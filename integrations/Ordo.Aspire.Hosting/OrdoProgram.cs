using Aspire.Hosting;

namespace Ordo.Aspire.Hosting;

/// <summary>The command line that runs the <c>ordo</c> program.</summary>
/// <param name="Command">The executable to start.</param>
/// <param name="Arguments">The arguments that precede those of <c>ordo</c> itself.</param>
/// <param name="Error">The message for the user if the program was not found.</param>
internal sealed record OrdoProgram(string Command, string[] Arguments, string? Error = null)
{
    public const string CommandName = "ordo";

    private const string ToolPackage = "Ordo.Cli";

    private static readonly string[] ToolManifestPaths = [".config/dotnet-tools.json", "dotnet-tools.json"];

    public static OrdoProgram Find(string appHostDirectory, string? programPath)
    {
        if (programPath is not null)
        {
            return FromPath(Path.GetFullPath(programPath, appHostDirectory));
        }

        if (HasLocalTool(appHostDirectory))
        {
            return new OrdoProgram("dotnet", ["tool", "run", CommandName, "--"]);
        }

        return FindInstalledExecutable() is { } executable
            ? FromPath(Path.GetFullPath(executable))
            : NotFound(
                $"The ordo program was not found. Install the .NET tool {ToolPackage} globally or locally, or pass "
                    + "programPath to AddOrdo. Then restart the AppHost."
            );
    }

    public void EnsureFound()
    {
        if (Error is not null)
        {
            throw new DistributedApplicationException(Error);
        }
    }

    private static OrdoProgram NotFound(string error) => new(CommandName, [], error);

    private static OrdoProgram FromPath(string path)
    {
        if (!File.Exists(path))
        {
            return NotFound(
                $"The ordo program was not found at '{path}'. Correct the programPath of AddOrdo, or omit it to use "
                    + $"the .NET tool {ToolPackage}."
            );
        }

        return path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? new OrdoProgram("dotnet", [path])
            : new OrdoProgram(path, []);
    }

    /// <summary>Looks for a manifest that names the tool. <c>dotnet tool run</c> parses and validates it.</summary>
    private static bool HasLocalTool(string directory)
    {
        var isListed = ToolManifestPaths
            .Select(manifest => Path.Combine(directory, manifest))
            .Where(File.Exists)
            .Any(manifest =>
                File.ReadAllText(manifest).Contains($"\"{ToolPackage}\"", StringComparison.OrdinalIgnoreCase)
            );
        return isListed || (Path.GetDirectoryName(directory) is { } parent && HasLocalTool(parent));
    }

    private static string? FindInstalledExecutable()
    {
        // The directory of the global tools is often missing from PATH, especially in an IDE.
        var home = Environment.GetEnvironmentVariable("DOTNET_CLI_HOME")
            ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var fileName = OperatingSystem.IsWindows() ? $"{CommandName}.exe" : CommandName;
        return (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Append(Path.Combine(home, ".dotnet", "tools"))
            .Select(directory => Path.Combine(directory, fileName))
            .FirstOrDefault(File.Exists);
    }
}
