package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The specification itself, and that the checks made with it can fail. */
class SpecificationTest {
    private final Specification specification = new Specification();

    @Test
    void everyReferenceLeadsSomewhere() {
        assertEquals(List.of(), specification.danglingReferences());
    }

    /** A generator makes a 32-bit field of any other integer, and a Java client then cuts larger values. */
    @Test
    void everyIntegerHasAFormatOrASmallMaximum() {
        assertEquals(List.of(), placesWhere(node -> {
            boolean isSmall = node.has("maximum")
                    ? node.path("maximum").canConvertToInt()
                    : node.path("format").asString("").equals("int32");
            return node.path("type").asString("").equals("integer")
                    && !isSmall
                    && !node.path("format").asString("").equals("int64");
        }));
    }

    /** A generator drops the fields of such a schema. Use {@code x-exactly-one-of}, and say the rule in words. */
    @Test
    void noAlternativeOnlyListsRequiredFields() {
        assertEquals(
                List.of(),
                placesWhere(node -> Stream.of("oneOf", "anyOf")
                        .flatMap(keyword -> node.path(keyword).valueStream())
                        .anyMatch(alternative -> alternative.has("required") && !alternative.has("properties"))));
    }

    /** It takes an explicit {@code additionalProperties: true}: without it a generated Java client refuses new fields. */
    @Test
    void everyAnswerMayGainFields() {
        List<String> closed = placesWhere(node -> (node.has("properties")
                        || node.path("allOf").size() > 1)
                && (!node.path("additionalProperties").booleanValue(false) || node.has("unevaluatedProperties")));
        assertEquals(
                List.of(),
                closed.stream()
                        .filter(place -> !place.contains("/requestBod") && !place.endsWith("/NewMessage"))
                        .filter(place -> !place.endsWith("/allOf[]"))
                        .toList());
    }

    private static List<String> placesWhere(Predicate<JsonNode> condition) {
        return placesWhere(condition, "", Specification.published()).toList();
    }

    private static Stream<String> placesWhere(Predicate<JsonNode> condition, String place, JsonNode node) {
        Stream<String> inner = node.isArray()
                ? node.valueStream().flatMap(item -> placesWhere(condition, place + "[]", item))
                : node.propertyStream()
                        .flatMap(field -> placesWhere(condition, place + "/" + field.getKey(), field.getValue()));
        return condition.test(node) ? Stream.concat(Stream.of(place), inner) : inner;
    }

    @Test
    void aValueInBothFormsOrInNoneIsFound() {
        for (String wrong : List.of("{}", "{'value':'v','value_base64':'dg=='}")) {
            assertFalse(specification
                    .requestErrors("POST /cache/{key}", ApiCaller.json(wrong))
                    .isEmpty());
        }
    }

    @Test
    void aProblemWithAFieldTooManyIsFound() {
        String right = "{'type':'urn:sinkron:problem:not-holder','title':'t','status':409,'detail':'d',"
                + "'code':'not-holder','retryable':false,'outcome':'not_applied'}";
        assertEquals(List.of(), specification.schemaErrors("NotHolderProblem", ApiCaller.json(right)));
        assertFalse(specification
                .schemaErrors("NotHolderProblem", ApiCaller.json(right.replace("}", ",'extra':1}")))
                .isEmpty());
    }

    @Test
    void anAnswerWithAFieldTooManyIsFound() {
        String wrong = "{'session':'s','ttl_ms':30000,'extra':1}";
        assertFalse(specification
                .answerErrors("POST /sessions", 201, "application/json", ApiCaller.json(wrong))
                .isEmpty());
    }

    @Test
    void anAnswerWithAFieldTooFewIsFound() {
        assertFalse(specification
                .answerErrors("GET /locks/{name}", 200, "application/json", ApiCaller.json("{'lock':'a','holders':[]}"))
                .isEmpty());
    }

    @Test
    void aProblemOfAnotherCodeIsFound() {
        String wrong = "{'type':'urn:sinkron:problem:deadlock','title':'t','status':409,'detail':'d','code':'deadlock',"
                + "'retryable':true,'outcome':'not_applied'}";
        assertFalse(specification
                .answerErrors("POST /locks/{name}/release", 409, "application/problem+json", ApiCaller.json(wrong))
                .isEmpty());
    }

    @Test
    void aStatusThatIsNotDeclaredIsFound() {
        assertFalse(specification
                .answerErrors("POST /sessions", 200, "application/json", ApiCaller.json("{}"))
                .isEmpty());
    }

    @Test
    void aBadRequestBodyIsFound() {
        assertFalse(specification
                .requestErrors("POST /locks/{name}/acquire", ApiCaller.json("{'session':'s','mode':'both'}"))
                .isEmpty());
        assertEquals(
                List.of(),
                specification.requestErrors(
                        "POST /locks/{name}/acquire", ApiCaller.json("{'session':'s','mode':'shared'}")));
    }
}
