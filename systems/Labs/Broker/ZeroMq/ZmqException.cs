using System.Runtime.InteropServices;
using Ordo.CommandLine;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>A libzmq call has failed. The message includes libzmq's description of the error.</summary>
/// <param name="error">An errno value, or an error number that is specific to libzmq.</param>
internal sealed class ZmqException(string operation, int error)
    : CommandException($"ZeroMQ operation failed ({operation}): {GetErrorMessage(error)}.")
{
    private static readonly bool IsLinux = OperatingSystem.IsLinux();

    /// <summary>The description of the error, such as "Address already in use".</summary>
    public string Reason { get; } = GetErrorMessage(error);

    /// <summary>EINTR. A signal interrupted the call, which should be retried.</summary>
    public static int InterruptedErrno => 4;

    /// <summary>EAGAIN. The call would block.</summary>
    public static int TryAgainErrno => IsLinux ? 11 : 35;

    /// <summary>EHOSTUNREACH. A ROUTER socket has no connection to the peer.</summary>
    public static int HostUnreachableErrno => IsLinux ? 113 : 65;

    /// <summary>Creates an exception for the last failed call on this thread.</summary>
    public static ZmqException FromLastError(string operation) => new(operation, Marshal.GetLastPInvokeError());

    private static string GetErrorMessage(int error) =>
        Marshal.PtrToStringUTF8(Libzmq.GetErrorString(error)) ?? $"error {error}";
}
