using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.State;

namespace Ordo.Server.Rest;

/// <summary>
/// Tells a reader that messages are gone which it has not read, and where it can go on (PROMISES 19).
/// </summary>
internal static class MessageProblem
{
    public static void Write(HttpResponse response, string topic, TopicPage page)
    {
        var way = page.Checkpoint > 0 ? $"Load the checkpoint of offset {page.Checkpoint}, and go on" : "Go on";
        new Problem(
            StatusCodes.Status410Gone,
            "history-gone",
            $"The topic '{topic}' no longer has these messages. {way} from offset {page.Next.Next}."
        ).Write(response, writer => WriteMembers(writer, page));
    }

    public static void WriteMembers(Utf8JsonWriter writer, TopicPage page)
    {
        writer.WriteNumber("checkpoint", page.Checkpoint);
        writer.WriteNumber("next", page.Next.Next);
    }
}
