using System.Collections.Concurrent;
using System.Diagnostics;

namespace Ordo.TestKit;

/// <summary>Starts processes that the kernel kills when this process ends, even through SIGKILL.</summary>
/// <remarks>
/// Linux sends the parent-death signal when the thread that started the child ends. All children are therefore started
/// by one thread that lives as long as this process.
/// </remarks>
internal static class ProcessStarter
{
    private static readonly BlockingCollection<Request> Requests = [];

    static ProcessStarter() => new Thread(RunRequests) { IsBackground = true, Name = "Process starter" }.UnsafeStart();

    public static Process Start(
        string workingDirectory,
        string[] command,
        IReadOnlyDictionary<string, string>? environment,
        bool redirectsStreams
    )
    {
        var fullCommand = UnixProcess.WithParentDeathSignal("KILL", [.. TestKitHost.Current.Launcher, .. command]);
        var startInfo = new ProcessStartInfo(fullCommand[0], fullCommand[1..])
        {
            WorkingDirectory = workingDirectory,
            UseShellExecute = false,
            RedirectStandardInput = redirectsStreams,
            RedirectStandardOutput = redirectsStreams,
            RedirectStandardError = redirectsStreams,
        };

        // A developer's settings must not affect a test, and the current context must not lead to a real cluster.
        var variables = startInfo.Environment;
        foreach (var name in variables.Keys.Where(name => name.StartsWith("ORDO_", StringComparison.Ordinal)).ToList())
        {
            variables.Remove(name);
        }

        variables["ORDO_CONTEXT_FILE"] = Path.Combine(workingDirectory, "contexts.json");
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            variables[name] = value;
        }

        var request = new Request(startInfo, new TaskCompletionSource<Process>());
        Requests.Add(request);
        return request.Result.Task.GetAwaiter().GetResult();
    }

    private static void RunRequests()
    {
        foreach (var (startInfo, result) in Requests.GetConsumingEnumerable())
        {
            try
            {
                result.SetResult(Process.Start(startInfo)!);
            }
            catch (Exception failure)
            {
                result.SetException(new TestSetupException(failure.Message, failure));
            }
        }
    }

    private sealed record Request(ProcessStartInfo StartInfo, TaskCompletionSource<Process> Result);
}
