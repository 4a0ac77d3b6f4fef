// Calls echo_node with Java's HttpClient and Jackson. ../real_clients.py describes the output.
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.util.StdDateFormat;
import java.io.ByteArrayInputStream;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;

public class WithHttpClient {
  // By default, this client offers an upgrade to HTTP/2, which the gateway must ignore.
  static final HttpClient client = HttpClient.newHttpClient();
  static final ObjectMapper mapper = new ObjectMapper();
  static final PrintStream output = new PrintStream(System.out, true, UTF_8);
  static String url;

  static void report(String name, HttpRequest.Builder request) throws Exception {
    var response = client.send(request.build(), BodyHandlers.ofString());
    output.println(name + "\t" + response.statusCode() + "\t" + response.body());
  }

  static HttpRequest.Builder posting(HttpRequest.BodyPublisher body) {
    return HttpRequest.newBuilder(URI.create(url))
        .header("Content-Type", "application/json; charset=UTF-8")
        .POST(body);
  }

  static void post(String name, String field, Object value) throws Exception {
    var fields = new HashMap<String, Object>(Map.of("text", ""));
    fields.put(field, value);
    report(name, posting(BodyPublishers.ofByteArray(mapper.writeValueAsBytes(fields))));
  }

  static void get(String name, String field, Object value) throws Exception {
    var query = "?text=&" + field + "=" + URLEncoder.encode(String.valueOf(value), UTF_8);
    report(name, HttpRequest.newBuilder(URI.create(url + query)));
  }

  public static void main(String[] arguments) throws Exception {
    url = arguments[0];
    var now = Instant.parse("2027-01-31T12:00:00.123Z");
    var local = now.atZone(ZoneId.of("Europe/Berlin"));
    post("Instant", "instant", now.toString());
    post("OffsetDateTime", "time", local.toOffsetDateTime().toString());
    post("OffsetDateTime at a full minute", "time", local.toOffsetDateTime().withNano(0).toString());
    post("ZonedDateTime", "time", local.toString());
    post("LocalDateTime", "time", local.toLocalDateTime().toString());
    post("LocalDate", "date", local.toLocalDate().toString());
    post("Date", "time", Date.from(now));
    post("StdDateFormat", "time", new StdDateFormat().format(Date.from(now)));
    post("Duration", "span", Duration.ofHours(1).toString());
    post("long", "count", Long.MAX_VALUE);
    post("double", "count", 10_000_000.0);
    post("BigDecimal", "count", new BigDecimal("1000.00").stripTrailingZeros());
    post("NaN", "ratio", Double.NaN);
    post("null", "limit", null);
    post("null for a list", "tags", null);
    post("null for a string", "text", null);
    post("bytes", "bytes", new byte[] {-5, -1});
    get("OffsetDateTime in a query", "time", local.toOffsetDateTime());
    get("double in a query", "count", 10_000_000.0);

    var body = mapper.writeValueAsBytes(Map.of("text", "a+b & \u00fc/\ud83d\udce6"));
    var chunks = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body));
    report("chunks after 100 Continue", posting(chunks).expectContinue(true));
  }
}
