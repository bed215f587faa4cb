using System.Text;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>The replicated state: a flat set of text files. Its methods return the response for the client.</summary>
internal sealed class InMemoryFileSystem
{
    private readonly Dictionary<string, StringBuilder> _files = [];

    /// <summary>
    /// The cached read response of each file, which is kept until the file changes. The cache avoids copying a large
    /// file for every read.
    /// </summary>
    private readonly Dictionary<string, string> _cachedReadResponses = [];

    public bool Contains(string file) => _files.ContainsKey(file);

    public string ReadFile(string file)
    {
        if (!_files.TryGetValue(file, out var contents))
        {
            return $"SERVER: ERROR: FILE '{file}' NOT IN FILESYSTEM AT THIS TIME";
        }

        if (!_cachedReadResponses.TryGetValue(file, out var response))
        {
            response = $"SERVER: READING FILE '{file}':\n{contents}";
            _cachedReadResponses[file] = response;
        }

        return response;
    }

    /// <summary>Applies a committed change. A change that fails does so in the same way on every server.</summary>
    public string ApplyCommand(FileCommand command)
    {
        var (operation, file, text) = command;
        _cachedReadResponses.Remove(file);
        switch (operation)
        {
            case "create" when _files.TryAdd(file, new StringBuilder()):
                return $"    SERVER: CREATED FILE '{file}'\n";
            case "create":
                return $"    SERVER: ERROR: FILE '{file}' ALREADY EXISTS\n";
            case "delete" when _files.Remove(file):
                return $"    SERVER: DELETED FILE '{file}'\n";
            case "append" when _files.TryGetValue(file, out var contents):
                contents.Append(text).Append('\n');
                return $"    SERVER: WROTE '{text}' TO FILE '{file}'\n";
            default:
                return $"    SERVER: ERROR: FILE '{file}' DOESN'T EXIST\n";
        }
    }
}
