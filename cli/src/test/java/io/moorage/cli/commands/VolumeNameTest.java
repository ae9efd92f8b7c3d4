package io.moorage.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeNameTest {
    @ParameterizedTest
    @CsvSource({
        "photos, photos",
        "s3://photos, photos",
        "S3://photos/, photos",
        "s3://photos/a, s3://photos/a",
        "s3://photos//, s3://photos//"
    })
    void onlyTheUrlOfAWholeBucketNamesItsVolume(String typed, String name) {
        assertThat(new VolumeName().convert(typed)).isEqualTo(name);
    }
}
