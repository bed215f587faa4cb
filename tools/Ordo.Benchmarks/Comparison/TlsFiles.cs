using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>The paths of a certificate for 127.0.0.1, its key and its CA.</summary>
internal sealed record TlsFiles(string Certificate, string Key, string Ca)
{
    public static async Task<TlsFiles> CreateAsync(string directory)
    {
        string[] command = [.. ChildProcess.SelfLaunchCommand, "certs", "create", "--host", "127.0.0.1", "--out", "."];
        (await TestChildProcess.RunAsync(directory, command[0], command[1..])).AssertSuccess();
        return new TlsFiles(
            Path.Combine(directory, "member.pem"),
            Path.Combine(directory, "member.key"),
            Path.Combine(directory, "ca.pem")
        );
    }
}
