namespace Ordo.FaultInjector;

/// <summary>Confines a run to its own process, network and mount namespaces.</summary>
/// <remarks>
/// When the tool exits, even through SIGKILL, the kernel removes every process, link, firewall rule, mount and loop
/// device of the run. No other class has to clean up, and runs cannot interfere with each other or with the machine.
/// </remarks>
internal static class Sandbox
{
    /// <summary>A directory in memory that exists only inside the sandbox.</summary>
    public const string ScratchDirectory = "/run/ordo";

    private const string InsideVariable = "FAULT_INJECTOR_SANDBOX";

    private static readonly string[] UnshareOptions =
    [
        "--fork",
        "--kill-child",
        "--pid",
        "--mount-proc",
        "--mount",
        "--net",
    ];

    private static readonly string[] RequiredPrograms =
    [
        "setpriv",
        "unshare",
        "nsenter",
        "ip",
        "nft",
        "mkfs.ext4",
        "gcc",
        "git",
        "strace",
    ];

    public static bool IsInside =>
        Environment.ProcessId == 1 && Environment.GetEnvironmentVariable(InsideVariable) is not null;

    /// <summary>Returns what this machine lacks for a run, or null if it has everything.</summary>
    public static string? FindMissingPrerequisite(Backend backend)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess || !File.Exists("/dev/loop-control"))
        {
            return "root on Linux, with loop devices";
        }

        string[] programs = backend == Backend.Etcd ? [.. RequiredPrograms, "etcd"] : RequiredPrograms;
        var missing = programs.Where(program => !Prerequisite.IsOnPath(program)).ToList();
        if (Host.FakeTimeLibrary is null)
        {
            missing.Add("libfaketime");
        }

        missing.AddRange(ClientDriver.FindMissingPrerequisites());
        if (missing.Count > 0)
        {
            return $"{string.Join(", ", missing)} (run eng/install-test-deps)";
        }

        var probe = TestChildProcess.Run(".", "unshare", [.. UnshareOptions, "strace", "--trace=none", "true"]);
        return probe.ExitCode == 0 ? null : "namespaces and ptrace, which a container has only if it is privileged";
    }

    public static void RequirePrerequisites(Backend backend)
    {
        if (FindMissingPrerequisite(backend) is { } missing)
        {
            throw new InvalidOperationException($"Fault injection needs {missing}.");
        }
    }

    /// <summary>Runs this program again in a new sandbox, and returns its exit code.</summary>
    public static int Run(IEnumerable<string> arguments)
    {
        var environment = new Dictionary<string, string>
        {
            [InsideVariable] = "1",

            // A killed .NET process would leave its diagnostics sockets in /tmp.
            ["DOTNET_EnableDiagnostics"] = "0",

            // Many processes share few cores, so idle threads should sleep instead of spinning.
            ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",

            // No process needs the machine's CA certificates, and loading them slows down every restart.
            ["SSL_CERT_FILE"] = "/dev/null",
            ["SSL_CERT_DIR"] = "/nonexistent",
        };

        // No proxy is reachable from the sandbox.
        var unsetProxies = Environment
            .GetEnvironmentVariables()
            .Keys.Cast<string>()
            .Where(name => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase))
            .Select(name => $"--unset={name}");

        // The kernel kills unshare when this process ends, and kills the sandbox when unshare ends.
        var program = Path.Combine(AppContext.BaseDirectory, "Ordo.FaultInjector");
        string[] command = ["unshare", .. UnshareOptions, program, .. arguments];
        return TestChildProcess.RunInForeground(".", "env", [.. unsetProxies, .. command], environment);
    }

    /// <summary>Hides the directories in which <c>ip netns</c> and libfaketime create files.</summary>
    public static async Task MountPrivateDirectoriesAsync()
    {
        await TestChildProcess.RunCheckedAsync("mount", "-t", "tmpfs", "none", "/run");
        await TestChildProcess.RunCheckedAsync("mount", "-t", "tmpfs", "none", "/dev/shm");
        Directory.CreateDirectory(ScratchDirectory);
    }
}
