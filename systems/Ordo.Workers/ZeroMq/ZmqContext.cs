using System.Runtime.InteropServices;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// libzmq's threads and all that its sockets share. It ends when it and each of its sockets is disposed.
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
            throw ZmqException.FromLastError("ZeroMQ does not start");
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
