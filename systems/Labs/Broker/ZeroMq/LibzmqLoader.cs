using System.Runtime.InteropServices;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Broker.ZeroMq;

/// <summary>
/// Loads libzmq. Each ZeroMQ command does this first, so that a missing library produces a clear error.
/// </summary>
internal static class LibzmqLoader
{
    /// <summary>The file names of libzmq (ABI version 5) on Linux, on macOS and in a Homebrew installation.</summary>
    private static readonly IReadOnlyList<string> LibraryNames =
    [
        "libzmq.so.5",
        "libzmq.5.dylib",
        "/opt/homebrew/lib/libzmq.5.dylib",
    ];

    /// <summary>
    /// The oldest supported libzmq version. Older versions lack ZMQ_EVENT_HANDSHAKE_SUCCEEDED, which this project needs
    /// to detect new connections.
    /// </summary>
    private static readonly Version MinVersion = new(4, 3, 0);

    private static readonly Lazy<nint> LibraryHandle = new(() =>
    {
        var library = LoadFirstAvailable(LibraryNames);
        NativeLibrary.SetDllImportResolver(typeof(Libzmq).Assembly, (name, _, _) =>
            name == Libzmq.LibraryName ? library : 0
        );
        Libzmq.GetVersion(out var major, out var minor, out var patch);
        CheckVersion(major, minor, patch);
        return library;
    });

    /// <summary>Loads the library once, and checks its version.</summary>
    /// <exception cref="MissingLibraryException">The library is missing or too old.</exception>
    public static void EnsureLoaded() => _ = LibraryHandle.Value;

    internal static nint LoadFirstAvailable(IReadOnlyList<string> names)
    {
        foreach (var name in names)
        {
            if (
                NativeLibrary.TryLoad(
                    name,
                    typeof(Libzmq).Assembly,
                    DllImportSearchPath.SafeDirectories,
                    out var library
                )
            )
            {
                return library;
            }
        }

        throw new MissingLibraryException(
            $"The ZeroMQ library ({names[0]}) is not installed. Run 'sudo apt install libzmq5' (Debian, Ubuntu) "
                + "or 'brew install zeromq' (macOS). Windows is not supported."
        );
    }

    /// <summary>Throws if the version is older than <see cref="MinVersion"/>.</summary>
    internal static void CheckVersion(int major, int minor, int patch)
    {
        var version = new Version(major, minor, patch);
        if (version < MinVersion)
        {
            throw new MissingLibraryException(
                $"ZeroMQ {version} is too old. Upgrade the package libzmq5, zeromq or libzmq to {MinVersion} or later."
            );
        }
    }
}
