/** The names that Slack reports for emoji, where that is not their shortest name. Made by scripts/emoji.ts from emojibase-data 17.0.0 (MIT). */
export const SLACK_EMOJI_NAMES = `
admission_tickets airplane_arriving airplane_departure badminton_racquet_and_shuttlecock ballot_box_with_ballot
beach_with_umbrella biohazard_sign black_circle_for_record black_left_pointing_double_triangle_with_vertical_bar
black_right_pointing_double_triangle_with_vertical_bar black_right_pointing_triangle_with_double_vertical_bar
black_square_for_stop blond-haired-woman camera_with_flash cheese_wedge compression cricket_bat_and_ball
curly_haired_person dagger_knife derelict_house_building double_vertical_bar dove_of_peace drum_with_drumsticks
eye-in-speech-bubble face_palm face_with_cowboy_hat face_with_hand_over_mouth face_with_monocle
face_with_raised_eyebrow face_with_rolling_eyes face_with_symbols_on_mouth facepunch female-artist female-astronaut
female-construction-worker female-cook female-factory-worker female-farmer female-firefighter female-guard
female-judge female-mechanic female-office-worker female-pilot female-police-officer female-scientist female-singer
female-student female-teacher female-technologist female_elf female_fairy female_genie female_mage female_superhero
female_supervillain female_vampire female_zombie field_hockey_stick_and_ball film_frames first_place_medal flag-ad
flag-al flag-am flag-ao flag-at flag-aw flag-be flag-bh flag-bi flag-bj flag-bm flag-bn flag-bo flag-br flag-bs
flag-bt flag-by flag-bz flag-ca flag-cl flag-cu flag-cw flag-cy flag-dk flag-dz flag-ec flag-ee flag-eg flag-england
flag-er flag-eu flag-fi flag-fj flag-ga flag-gh flag-gm flag-gn flag-gr flag-gu flag-gy flag-hr flag-ht flag-il
flag-in flag-iq flag-ir flag-je flag-jo flag-ke flag-km flag-kw flag-la flag-lv flag-ly flag-mc flag-ml flag-mo
flag-mt flag-mw flag-mx flag-ne flag-no flag-np flag-nr flag-nu flag-om flag-pa flag-pe flag-pl flag-pw flag-qa
flag-rs flag-rw flag-scotland flag-sd flag-se flag-sy flag-td flag-tg flag-to flag-tr flag-tv flag-tw flag-ug
flag-wales flag-ws flag-xk flag-ye flag-zm frame_with_picture fried_egg giraffe_face glass_of_milk guardsman hankey
heavy_heart_exclamation_mark_ornament helmet_with_white_cross house_buildings hugging_face i_love_you_hand_sign
ice_hockey_stick_and_puck information_desk_person izakaya_lantern keycap_star large_blue_square large_brown_circle
large_brown_square large_green_circle large_green_square large_orange_circle large_orange_square large_purple_circle
large_purple_square large_red_square large_yellow_circle large_yellow_square left-facing_fist linked_paperclips
lion_face lower_left_ballpoint_pen lower_left_crayon lower_left_fountain_pen lower_left_paintbrush male-artist
male-astronaut male-construction-worker male-cook male-factory-worker male-farmer male-firefighter male-judge
male-mechanic male-office-worker male-pilot male-police-officer male-scientist male-singer male-student male-teacher
male-technologist male_elf male_fairy male_genie male_mage male_superhero male_supervillain male_vampire male_zombie
man-biking man-bouncing-ball man-bowing man-frowning man-gesturing-no man-gesturing-ok man-getting-haircut
man-getting-massage man-golfing man-lifting-weights man-rowing-boat man-tipping-hand man_and_woman_holding_hands
man_climbing man_in_business_suit_levitating man_in_lotus_position man_in_steamy_room man_kneeling man_with_beard
mans_shoe mate_drink men-with-bunny-ears-partying menorah_with_nine_branches middle_finger octagonal_sign om_symbol
person_climbing person_doing_cartwheel person_frowning person_in_lotus_position person_in_steamy_room
person_with_blond_hair person_with_headscarf person_with_pouting_face racing_motorcycle radioactive_sign rage
red_haired_person right-facing_fist robot_face rolled_up_newspaper rolling_on_the_floor_laughing second_place_medal
shopping_bags shopping_trolley sleeping_accommodation sleuth_or_spy slightly_smiling_face snow_capped_mountain
speaking_head_in_silhouette spiral_calendar_pad spiral_note_pad sports_medal table_tennis_paddle_and_ball tangerine
the_horns thinking_face third_place_medal three_button_mouse two_men_holding_hands two_women_holding_hands
umbrella_on_ground unicorn_face waving_black_flag waving_white_flag white_frowning_face white_haired_person
wind_blowing_face woman-biking woman-bouncing-ball woman-bowing woman-frowning woman-gesturing-no
woman-getting-haircut woman-getting-massage woman-golfing woman-lifting-weights woman-mountain-biking woman-pouting
woman-raising-hand woman-rowing-boat woman-running woman-surfing woman-swimming woman-tipping-hand woman-walking
woman-wearing-turban woman_climbing woman_in_lotus_position woman_in_steamy_room woman_kneeling woman_standing
woman_with_beard womans_flat_shoe women-with-bunny-ears-partying zebra_face
`;
