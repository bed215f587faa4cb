using System.Runtime.InteropServices;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// A libzmq context, which owns the I/O threads. The threads stop after the context and all its sockets are disposed.
/// </summary>
internal sealed class ZmqContext : SafeHandle
{
    public ZmqContext()
        : base(0, ownsHandle: true)
    {
        LibzmqLoader.EnsureLoaded();
        SetHandle(Libzmq.CreateContext());
        if (IsInvalid)
        {
            throw ZmqException.FromLastError("create context");
        }
    }

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        while (Libzmq.TerminateContext(handle) != 0)
        {
            if (Marshal.GetLastPInvokeError() != ZmqException.InterruptedErrno)
            {
                return false;
            }
        }

        return true;
    }
}
