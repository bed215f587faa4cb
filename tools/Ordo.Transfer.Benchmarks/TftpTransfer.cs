using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Runs TFTP (RFC 1350) for comparison, using the tftp-hpa and tftpd-hpa packages.</summary>
internal sealed class TftpTransfer : ITransferUnderTest
{
    private readonly string _receiveDirectory;
    private readonly Process _serverProcess;

    /// <summary>Starts the TFTP server.</summary>
    /// <exception cref="CommandException">The server is not installed.</exception>
    public TftpTransfer(string directory)
    {
        _receiveDirectory = directory;
        ServerEndPoint = FindFreeEndPoint();

        // The server drops its privileges, but still needs write access to the directory.
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(directory, (UnixFileMode)0x1FF);
        }

        _serverProcess = StartProcess(
            "in.tftpd",
            "--foreground",
            "--listen",
            "--address",
            ServerEndPoint.ToString(),
            "--secure",
            "--create",
            "--user",
            Environment.UserName,
            directory
        );
    }

    /// <inheritdoc/>
    public IPEndPoint ServerEndPoint { get; }

    /// <inheritdoc/>
    public TransferMeasurement MeasureFileTransfer(
        string file,
        IPEndPoint to,
        TimeSpan timeLimit,
        CancellationToken stop
    )
    {
        var name = Path.GetFileName(file);
        var receivedPath = Path.Combine(_receiveDirectory, name);
        File.Delete(receivedPath);
        var startedAt = MonotonicClock.Now;
        using var client = StartProcess(
            "tftp",
            "-m",
            "binary",
            to.Address.ToString(),
            to.Port.ToString(CultureInfo.InvariantCulture),
            "-c",
            "put",
            file,
            name
        );
        using var killRegistration = stop.Register(client.Kill);
        var hasExited = client.WaitForExit(timeLimit);
        if (!hasExited)
        {
            client.Kill();
            client.WaitForExit();
        }

        var seconds = (MonotonicClock.Now - startedAt).TotalSeconds;
        var isComplete = hasExited && FileComparer.HaveSameContent(file, receivedPath);
        return new TransferMeasurement(
            File.Exists(receivedPath) ? new FileInfo(receivedPath).Length : 0,
            seconds,
            isComplete
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _serverProcess.Kill();
        _serverProcess.WaitForExit();
        _serverProcess.Dispose();
    }

    private static IPEndPoint FindFreeEndPoint()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return (IPEndPoint)socket.LocalEndPoint!;
    }

    private static Process StartProcess(string program, params string[] arguments)
    {
        var path = Array.Find(["/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"], folder => File.Exists(folder + program));
        if (path is null)
        {
            throw new CommandException(
                $"'{program}' is missing: install the packages tftp-hpa and tftpd-hpa, or leave out --tftp."
            );
        }

        var startInfo = new ProcessStartInfo(path + program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            UseShellExecute = false,
        };
        return Process.Start(startInfo) ?? throw new UnreachableException("Process.Start returned no process.");
    }
}
