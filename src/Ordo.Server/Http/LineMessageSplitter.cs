using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>A text of which each line is a message; the last one may have no end.</summary>
internal static class LineMessageSplitter
{
    public static IReadOnlyList<MessageContent> Split(ReadOnlyMemory<byte> text, string type)
    {
        var messages = new List<MessageContent>();
        while (!text.IsEmpty && messages.Count <= TopicRules.MaxMessagesPerPublish) // One more is refused, however many there are.
        {
            var end = text.Span.IndexOf((byte)'\n');
            var line = end < 0 ? text : text[..end];
            messages.Add(new MessageContent(line.Span.EndsWith("\r"u8) ? line[..^1] : line, type));
            text = end < 0 ? default : text[(end + 1)..];
        }

        return messages;
    }
}
