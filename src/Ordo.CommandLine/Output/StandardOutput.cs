using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Ordo.CommandLine;

/// <summary>The reader of standard output has closed the pipe. The command should exit without a message.</summary>
public sealed class OutputClosedException() : IOException("Standard output was closed.");

/// <summary>Provides writers for standard output that throw if a write fails.</summary>
/// <remarks>
/// The default .NET console writer ignores a broken pipe. With that writer, a command would keep requesting IDs that
/// nobody reads.
/// </remarks>
public static class StandardOutput
{
    public const int Descriptor = 1;

    private const int BufferSizeInChars = 16 * 1024; // The buffer holds a few thousand IDs.

    /// <summary>A Windows console needs UTF-16, and cannot be a broken pipe. All other targets get UTF-8.</summary>
    private static bool IsWindowsConsole => OperatingSystem.IsWindows() && !Console.IsOutputRedirected;

    /// <summary>Replaces <see cref="Console.Out"/> with a writer that flushes after each call.</summary>
    public static void InstallAsConsoleOut()
    {
        if (OperatingSystem.IsWindows())
        {
            // The default is a legacy code page. Unlike UTF-8, this value does not change the console for others.
            Console.OutputEncoding = Encoding.Unicode;
            if (Console.IsErrorRedirected)
            {
                Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
            }
        }

        if (!IsWindowsConsole)
        {
            Console.SetOut(CreateWriter(autoFlush: true));
        }
    }

    /// <summary>Opens a buffered <see cref="EscapingWriter"/> for large output. The caller must flush it.</summary>
    public static TextWriter OpenBuffered() =>
        new EscapingWriter(IsWindowsConsole ? Console.Out : CreateWriter(autoFlush: false));

    /// <summary>Opens an unbuffered stream for binary output.</summary>
    public static Stream OpenStream() => new DescriptorStream(Descriptor);

    /// <summary>Returns whether the output goes to another program, and not to a file or a terminal.</summary>
    public static bool IsPipe()
    {
        using var handle = DescriptorStream.Borrow(Descriptor);
        using var stream = new FileStream(handle, FileAccess.Write, bufferSize: 0);
        return Console.IsOutputRedirected && !stream.CanSeek;
    }

    /// <summary>Makes the output survive a power loss if it goes to a file.</summary>
    public static void FlushToDisk()
    {
        if (Console.IsOutputRedirected)
        {
            using var handle = DescriptorStream.Borrow(Descriptor);
            RandomAccess.FlushToDisk(handle);
        }
    }

    private static StreamWriter CreateWriter(bool autoFlush) =>
        new(
            new DescriptorStream(Descriptor),
            new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
            BufferSizeInChars
        )
        {
            AutoFlush = autoFlush,
        };
}

/// <summary>Writes to a file descriptor at its current offset, and leaves the descriptor open.</summary>
/// <remarks>
/// This class does not use <see cref="FileStream"/>, which tracks its own offset. With separate offsets, two commands
/// that are redirected to the same file would overwrite each other's output. Windows has only the standard streams.
/// </remarks>
public sealed partial class DescriptorStream(int descriptor) : Stream
{
    private const int InterruptedErrno = 4;
    private const int BrokenPipeErrno = 32;

    /// <summary>The standard handles of Windows count down from this value.</summary>
    private const int WindowsStandardInput = -10;

    /// <summary>ERROR_BROKEN_PIPE, ERROR_NO_DATA and ERROR_PIPE_NOT_CONNECTED.</summary>
    private static readonly int[] WindowsBrokenPipeErrors = [109, 232, 233];

    public override bool CanRead => false;
    public override bool CanSeek => false;
    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var written = OperatingSystem.IsWindows()
                ? WriteOnWindows(buffer)
                : NativeWrite(descriptor, buffer, (nuint)buffer.Length);
            if (written < 0)
            {
                ThrowIfNotRetryable(Marshal.GetLastPInvokeError());
            }
            else
            {
                buffer = buffer[(int)written..];
            }
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // This stream has no buffer.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Returns a handle whose disposal leaves the descriptor open.</summary>
    internal static SafeFileHandle Borrow(int number) =>
        new(OperatingSystem.IsWindows() ? GetStdHandle(WindowsStandardInput - number) : number, ownsHandle: false);

    private void ThrowIfNotRetryable(int error)
    {
        var wouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
        if (error == wouldBlock)
        {
            Thread.Sleep(1); // The pipe is non-blocking and full, so wait for its reader.
        }
        else if (error != InterruptedErrno)
        {
            throw CreateException(error, isBrokenPipe: error == BrokenPipeErrno);
        }
    }

    private int WriteOnWindows(ReadOnlySpan<byte> buffer)
    {
        if (WriteFile(GetStdHandle(WindowsStandardInput - descriptor), buffer, buffer.Length, out var written, 0) != 0)
        {
            return written;
        }

        var error = Marshal.GetLastPInvokeError();
        throw CreateException(error, WindowsBrokenPipeErrors.Contains(error));
    }

    private IOException CreateException(int error, bool isBrokenPipe)
    {
        var reason = Marshal.GetPInvokeErrorMessage(error);
        if (descriptor != StandardOutput.Descriptor)
        {
            return new IOException(reason);
        }

        return isBrokenPipe
            ? new OutputClosedException()
            : new IOException($"The standard output cannot be written: {reason}");
    }

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int WriteFile(
        nint file,
        ReadOnlySpan<byte> buffer,
        int length,
        out int written,
        nint overlapped
    );

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint NativeWrite(int descriptor, ReadOnlySpan<byte> buffer, nuint length);
}
