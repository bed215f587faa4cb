using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Ordo.FaultInjector;

/// <summary>The signal numbers of Linux on x64 and Arm64.</summary>
internal enum Signal
{
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}

/// <summary>Runs programs, and makes the system calls that .NET does not offer.</summary>
internal static partial class Linux
{
    /// <summary>Runs a program until it exits.</summary>
    /// <exception cref="InvalidOperationException">The program failed. The message includes its output.</exception>
    public static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Start(program, arguments);
        var output = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(),
            process.StandardError.ReadToEndAsync()
        );
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            var command = $"{program} {string.Join(' ', arguments)}";
            throw new InvalidOperationException($"'{command}' failed: {string.Concat(output).Trim()}");
        }
    }

    /// <summary>Starts a program with redirected output.</summary>
    public static Process Start(string program, params string[] arguments) =>
        Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;

    /// <summary>Sends a signal, unless the process has exited.</summary>
    public static void Send(this Process process, Signal signal)
    {
        if (!process.HasExited)
        {
            _ = Kill(process.Id, signal);
        }
    }

    /// <summary>Stops an ext4 file system at once, without writing its dirty pages or its journal.</summary>
    /// <param name="file">Any file in the file system.</param>
    public static void ShutDownFileSystem(string file)
    {
        const nuint Shutdown = 0x8004587D; // EXT4_IOC_SHUTDOWN
        const uint NoLogFlush = 2; // EXT4_GOING_FLAGS_NOLOGFLUSH
        using var handle = File.OpenHandle(file);
        if (Ioctl(handle, Shutdown, NoLogFlush) != 0)
        {
            throw new Win32Exception();
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int processId, Signal signal);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(SafeHandle file, nuint request, in uint flags);
}
