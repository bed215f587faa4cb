using System.Runtime.InteropServices;
using Ordo.CommandLine;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// libzmq refused something. The line has its own words; where it does not help, whoever catches it has better ones.
/// </summary>
/// <param name="error">libzmq's number, an errno or one of its own.</param>
internal sealed class ZmqException(string operation, int error)
    : CommandException($"ZeroMQ, {operation}: {GetErrorMessage(error)}.")
{
    private static readonly bool IsLinux = OperatingSystem.IsLinux();

    /// <summary>What libzmq says of it, such as "Address already in use".</summary>
    public string Reason { get; } = GetErrorMessage(error);

    /// <summary>A signal came in between: it is to be tried again.</summary>
    public static int InterruptedErrno => 4;

    /// <summary>Nothing can be received, or sent, at this moment.</summary>
    public static int TryAgainErrno => IsLinux ? 11 : 35;

    /// <summary>A router knows no such peer.</summary>
    public static int HostUnreachableErrno => IsLinux ? 113 : 65;

    /// <summary>The failure of the call that was made last by this thread.</summary>
    public static ZmqException FromLastError(string operation) => new(operation, Marshal.GetLastPInvokeError());

    private static string GetErrorMessage(int error) =>
        Marshal.PtrToStringUTF8(Libzmq.GetErrorString(error)) ?? $"error {error}";
}
