package dev.flotilla.transfer.jsonl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the JSON Lines format of exported collections. The JSON in these tests uses single quotes.
 */
class ExportedChunkTest {
  private static ExportedChunk parse(String fields) {
    JsonNode line = JsonMapper.shared().readTree(("{'key':'k'," + fields + "}").replace('\'', '"'));
    assertThat(ExportedChunk.isChunk(line)).isTrue();
    return ExportedChunk.parse(line, 0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'type':'list','elements':['a','',{'value_base64':'/w=='}]",
        "'type':'set','offset':'000000001000','more':true,'elements':['ä']",
        "'type':'hash','elements':[{'field_base64':'/w==','value':'1'}]",
        "'type':'zset','elements':[{'member':'a','score':-0.0},{'member':'b','score':'-inf'},{'member':'c','score':1700000000000},{'member':'d','score':0.1},{'member':'e','score':4.9E-324}]",
        "'type':'stream','elements':[{'id':'18446744073709551615-0','fields':[{'field':'f','value':'1'},{'field':'f','value':'2'}]}]",
        "'type':'stream','elements':[],'last_id':'7-1','entries_added':3,'max_deleted_id':'7-0'"
      })
  void aLineIsWrittenAsItWasRead(String fields) {
    String whole = fields + ",'revision':4,'expires_at_millis':9";

    assertThat(parse(whole).toJson().toString().replace('"', '\''))
        .isEqualTo("{'key':'k'," + whole + "}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'type':'HASH','elements':{'a':'1'}                       | 'type':'hash','elements':[{'field':'a','value':'1'}]
          'type':'list','elements':[{'value':'a'}]                 | 'type':'list','elements':['a']
          'type':'zset','elements':[{'member':'a','score':'1.5'}]  | 'type':'zset','elements':[{'member':'a','score':1.5}]
          'type':'set','elements':['a'],'ttl':'1s'                 | 'type':'set','elements':['a'],'expires_at_millis':1000
          """)
  void alternativeJsonFormsParseToTheSameChunk(String theirs, String ours) {
    assertThat(parse(theirs)).isEqualTo(parse(ours));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'type':'hash','size':0                                   | a scan does not
          'elements':['a']                                         | must be hash, list, set, zset or stream
          'type':'queue','elements':['a']                          | must be hash, list, set, zset or stream
          'type':'list','elements':[]                              | at least one element
          'type':'list','elements':'a'                             | elements is a string, not an array
          'type':'list','elements':['a',2]                         | elements[1]: value is a number
          'type':'list','elements':['a'],'value':'b'               | there is no field value
          'type':'list','elements':['a'],'more':'yes'              | not true or false
          'type':'list','elements':['a'],'last_id':'1-0'           | only a stream has last_id
          'type':'hash','elements':['a','1']                       | elements[0]: expected an object
          'type':'zset','elements':[{'member':'a'}]                | it has no score
          'type':'zset','elements':[{'member':'a','score':'nan'}]  | score is not a number
          'type':'zset','elements':[{'member':'a','score':'1,5'}]  | score is not a number
          'type':'zset','elements':[{'member':'a','score':1e400}]  | score is not a number
          'type':'stream','elements':[{'id':5,'fields':{'a':'1'}}] | id is not like
          'type':'stream','elements':[{'id':'1-0','fields':[]}]    | an entry needs a field
          """)
  void aWrongLineNamesItsFault(String fields, String fault) {
    assertThatThrownBy(() -> parse(fields))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(fault);
  }
}
