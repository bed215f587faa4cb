using System.Runtime.InteropServices;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// Imports of libzmq 4.3 (see api.zeromq.org), which <see cref="LibzmqLoader"/> loads. A function returns −1 or a null
/// pointer on failure, and <see cref="Marshal.GetLastPInvokeError"/> then returns the error number.
/// </summary>
internal static partial class Libzmq
{
    internal const string LibraryName = "libzmq";

    [LibraryImport(LibraryName, EntryPoint = "zmq_version")]
    internal static partial void GetVersion(out int major, out int minor, out int patch);

    [LibraryImport(LibraryName, EntryPoint = "zmq_ctx_new", SetLastError = true)]
    internal static partial nint CreateContext();

    [LibraryImport(LibraryName, EntryPoint = "zmq_ctx_term", SetLastError = true)]
    internal static partial int TerminateContext(nint context);

    [LibraryImport(LibraryName, EntryPoint = "zmq_socket", SetLastError = true)]
    internal static partial nint CreateSocket(ZmqContext context, ZmqSocketType type);

    [LibraryImport(LibraryName, EntryPoint = "zmq_close", SetLastError = true)]
    internal static partial int CloseSocket(nint socket);

    [LibraryImport(
        LibraryName,
        EntryPoint = "zmq_bind",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    internal static partial int Bind(ZmqSocket socket, string endpoint);

    [LibraryImport(
        LibraryName,
        EntryPoint = "zmq_connect",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    internal static partial int Connect(ZmqSocket socket, string endpoint);

    [LibraryImport(LibraryName, EntryPoint = "zmq_setsockopt", SetLastError = true)]
    internal static partial int SetOption(
        ZmqSocket socket,
        ZmqSocketOption option,
        ReadOnlySpan<byte> value,
        nuint length
    );

    [LibraryImport(LibraryName, EntryPoint = "zmq_getsockopt", SetLastError = true)]
    internal static partial int GetOption(ZmqSocket socket, ZmqSocketOption option, Span<byte> value, ref nuint length);

    [LibraryImport(LibraryName, EntryPoint = "zmq_send", SetLastError = true)]
    internal static partial int Send(ZmqSocket socket, ReadOnlySpan<byte> frame, nuint length, int flags);

    [LibraryImport(LibraryName, EntryPoint = "zmq_recv", SetLastError = true)]
    internal static partial int Receive(ZmqSocket socket, Span<byte> frame, nuint length, int flags);

    [LibraryImport(LibraryName, EntryPoint = "zmq_poll", SetLastError = true)]
    internal static partial int Poll(Span<ZmqPollItem> items, int count, nint timeoutMs);

    [LibraryImport(
        LibraryName,
        EntryPoint = "zmq_socket_monitor",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    internal static partial int MonitorSocket(ZmqSocket socket, string? endpoint, int events);

    [LibraryImport(LibraryName, EntryPoint = "zmq_strerror")]
    internal static partial nint GetErrorString(int error);
}
