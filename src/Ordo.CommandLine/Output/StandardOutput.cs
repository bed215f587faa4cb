using System.Runtime.InteropServices;
using System.Text;

namespace Ordo.CommandLine;

/// <summary>
/// Whoever read standard output is gone: nothing more is to be done for it, and nothing is to be told.
/// </summary>
public sealed class OutputClosedException() : IOException("Nobody reads the standard output.");

/// <summary>Standard output that tells when it cannot be written.</summary>
/// <remarks>
/// The framework's own drops what is written to a pipe without a reader: a verb would go on taking ids for nobody.
/// </remarks>
public static class StandardOutput
{
    private const int BufferSizeInChars = 16 * 1024; // Some thousand ids.

    /// <summary>Makes it what <see cref="Console.Out"/> writes to, each call at once.</summary>
    public static void InstallAsConsoleOut()
    {
        if (!OperatingSystem.IsWindows())
        {
            Console.SetOut(CreateWriter(autoFlush: true));
        }
    }

    /// <summary>A writer for much text; whoever opens it flushes it.</summary>
    public static TextWriter OpenBuffered() =>
        OperatingSystem.IsWindows() ? Console.Out : CreateWriter(autoFlush: false);

    private static StreamWriter CreateWriter(bool autoFlush) =>
        new(new StandardOutputStream(), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), BufferSizeInChars)
        {
            AutoFlush = autoFlush,
        };
}

/// <summary>Writes to the descriptor of standard output, at the place where that stands.</summary>
/// <remarks>
/// A <see cref="FileStream"/> keeps a place of its own: two verbs that share a file would write over each other.
/// </remarks>
internal sealed partial class StandardOutputStream : Stream
{
    private const int FileDescriptor = 1;
    private const int InterruptedErrno = 4;
    private const int BrokenPipeErrno = 32;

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
            var written = NativeWrite(FileDescriptor, buffer, (nuint)buffer.Length);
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
        // Nothing is held back here.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Returns when the write is to be tried again, and throws when it never can be.</summary>
    private static void ThrowIfNotRetryable(int error)
    {
        var wouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
        if (error == wouldBlock)
        {
            Thread.Sleep(1); // Somebody made the pipe non-blocking, and its reader is slow.
        }
        else if (error != InterruptedErrno)
        {
            throw error == BrokenPipeErrno
                ? new OutputClosedException()
                : new IOException($"The standard output cannot be written: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint NativeWrite(int descriptor, ReadOnlySpan<byte> buffer, nuint length);
}
