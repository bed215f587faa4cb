using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Demos;

/// <summary>A system needs a native library that is not installed. The message gives the install command.</summary>
internal sealed class MissingLibraryException(string message) : CommandException(message);
