using System.Text;

namespace Ordo.Systems.FileSystem;

/// <summary>
/// Encodes the messages on the client, election and leader ports. A message is a list of strings, each in base64,
/// joined by <c>-</c>.
/// </summary>
internal static class Base64StringListCodec
{
    public static string Encode(params IEnumerable<string> elements) =>
        string.Join('-', elements.Select(element => Convert.ToBase64String(Encoding.UTF8.GetBytes(element))));

    /// <summary>
    /// Decodes a message into its strings, ignoring line endings. Returns null if any string is invalid or truncated
    /// base64.
    /// </summary>
    public static string[]? Decode(string message)
    {
        var elements = message.Split('-');
        var bytes = new byte[message.Length];
        for (var index = 0; index < elements.Length; index++)
        {
            if (!Convert.TryFromBase64String(elements[index], bytes, out var count))
            {
                return null;
            }

            elements[index] = Encoding.UTF8.GetString(bytes, 0, count);
        }

        return elements;
    }
}
